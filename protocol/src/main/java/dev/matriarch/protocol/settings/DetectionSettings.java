package dev.matriarch.protocol.settings;

import java.time.Duration;
import java.util.Optional;

/**
 * The timeouts of failure detection.
 *
 * @param heartbeat interval between two heartbeats of the leader
 * @param suspicion silence of the leader's host after which an election starts
 * @param raceBackoff silence of the leader's agent after which an election starts although its
 *     PostgreSQL answers; absent: the default, which differs with etcd
 * @param fenceTimeout how long a primary in synchronous mode keeps running without a quorum;
 *     absent: for the whole lease
 */
public record DetectionSettings(
    Duration heartbeat,
    Duration suspicion,
    Optional<Duration> raceBackoff,
    Optional<Duration> fenceTimeout) {

  public static final DetectionSettings DEFAULT =
      new DetectionSettings(
          Duration.ofMillis(400), Duration.ofSeconds(2), Optional.empty(), Optional.empty());
}
