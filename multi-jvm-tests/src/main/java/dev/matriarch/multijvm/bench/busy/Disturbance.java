package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.os.Choice;
import java.time.Duration;

/** An everyday event on a busy primary. None of them is a failure. */
public enum Disturbance implements Choice {
  BULK_LOAD,
  WRITERS,
  LOGINS,
  BULK_UPDATE,
  COMPUTE,
  AGENT_RESTART,
  HOST_AWAY_1S,
  HOST_AWAY_1500MS,
  NETWORK_OUTAGE,
  MEMORY_PRESSURE,
  DISK_SATURATED;

  /**
   * How long the cluster is still observed afterwards. After an interruption, TCP retransmits late,
   * so a timeout can expire when the network is already back.
   */
  Duration aftermath() {
    return switch (this) {
      case HOST_AWAY_1S, HOST_AWAY_1500MS, NETWORK_OUTAGE -> Duration.ofMillis(2500);
      case BULK_LOAD,
          WRITERS,
          LOGINS,
          BULK_UPDATE,
          COMPUTE,
          AGENT_RESTART,
          MEMORY_PRESSURE,
          DISK_SATURATED ->
          Duration.ZERO;
    };
  }
}
