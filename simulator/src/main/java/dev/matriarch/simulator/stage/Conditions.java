package dev.matriarch.simulator.stage;

import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.WritePath;
import dev.matriarch.protocol.settings.DetectionSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.Guardian;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How the hosts of a world behave, whatever decides on leadership.
 *
 * @param timeScale see {@link dev.matriarch.protocol.lifecycle.NodeMachine}
 * @param drift between the fastest clock and the slowest
 * @param stopMaxUs the longest shutdown of PostgreSQL
 * @param lateGuardianOrders the probability that an agent hangs before it writes to its guardian
 * @param replayMaxUs the longest replay at a start, during which the end of the WAL is unknown
 */
public record Conditions(
    double timeScale,
    double drift,
    long stopMaxUs,
    double lateGuardianOrders,
    long replayMaxUs,
    boolean archive) {
  /** The source of every simulated standby cluster. */
  public static final StandbyCluster SOURCE =
      new StandbyCluster(
          List.of(new Endpoint("source", 5432)),
          Optional.of("standby"),
          Collections.emptySortedMap(),
          List.of(),
          Optional.empty());

  /** How long before its deadline a guardian begins to stop PostgreSQL, on the host's clock. */
  public Duration margin() {
    var longestUs = (stopMaxUs + Guardian.POLL_EVERY_US) * (1 + drift / 2) + 1000;
    return Duration.ofNanos((long) (longestUs * 1000));
  }

  /** The agent's settings in such a world. */
  public DynamicSettings settings(
      Duration ttl,
      DetectionSettings detection,
      long lagMaxBytes,
      SyncPolicy synchronous,
      Map<String, Object> config) {
    return DynamicSettings.builder()
        .ttl(ttl)
        .loopWait(Duration.ofMillis((long) (2_000 * timeScale)))
        .detection(detection)
        .maximumLagOnFailoverBytes(lagMaxBytes)
        .synchronous(synchronous)
        .commitTimeout(Duration.ofMillis((long) (10_000 * timeScale)))
        .onDiskFull(
            "stay".equals(config.get("on_disk_full"))
                ? WritePath.OnDiskFull.STAY
                : WritePath.OnDiskFull.HAND_OVER)
        .diskFullLeadsAtLeast(
            config.get("disk_full_leads_at_least") instanceof Duration tenure
                ? tenure
                : Duration.ZERO)
        .memberSlotsTtl(Duration.ZERO)
        .pause(Mode.of(config).isPaused())
        .standbyCluster(StandbyCluster.isIn(config) ? Optional.of(SOURCE) : Optional.empty())
        .build();
  }
}
