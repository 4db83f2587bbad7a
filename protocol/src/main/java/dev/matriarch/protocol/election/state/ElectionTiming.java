package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.settings.DetectionSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The timeouts of the election. The length of the lease is not here: it is in the cluster record.
 *
 * @param heartbeat interval between two heartbeats of the leader
 * @param suspicion minimum silence after which the leader counts as lost
 * @param raceBackoff the same, while the leader's PostgreSQL still answers
 * @param rankStep how much longer a candidate waits for each better one
 * @param roundTimeout how long a candidate waits for answers
 * @param fenceTimeout how long a leader in synchronous mode keeps running without a quorum; absent:
 *     for the whole lease
 * @param drift how much the rates of two clocks may differ, as a fraction
 */
public record ElectionTiming(
    Duration heartbeat,
    Duration suspicion,
    Duration raceBackoff,
    Duration rankStep,
    Duration roundTimeout,
    Optional<Duration> fenceTimeout,
    double drift) {

  private static final Duration RACE_BACKOFF = Duration.ofSeconds(10);

  public static final ElectionTiming DEFAULT = of(DetectionSettings.DEFAULT);

  /** The timeouts of release 0.2.0, whose agents may be members during a rolling upgrade. */
  public static final ElectionTiming FAST =
      of(
          new DetectionSettings(
              Duration.ofMillis(100),
              Duration.ofMillis(500),
              Optional.of(Duration.ZERO),
              Optional.of(Duration.ofSeconds(2))));

  private static final Duration RESEND_MAX = Duration.ofMillis(200);

  /** How long a standby has to answer a heartbeat. */
  private static final Duration ANSWER_WITHIN = Duration.ofMillis(400);

  public static ElectionTiming of(DetectionSettings settings) {
    return new ElectionTiming(
        settings.heartbeat(),
        settings.suspicion(),
        settings.raceBackoff().orElse(RACE_BACKOFF),
        // Candidates on distant sites would collide with a shorter step.
        Collections.max(
            List.of(Duration.ofMillis(150), settings.heartbeat().multipliedBy(3).dividedBy(2))),
        Duration.ofSeconds(1),
        settings.fenceTimeout(),
        0.01);
  }

  public ElectionTiming withFenceTimeout(Optional<Duration> timeout) {
    return new ElectionTiming(
        heartbeat, suspicion, raceBackoff, rankStep, roundTimeout, timeout, drift);
  }

  /** How long a leader may count on a lease that voters count as {@code ttlMs}. */
  public Duration lease(long ttlMs) {
    return Duration.ofNanos((long) (ttlMs * 1e6 * (1 - drift)));
  }

  /** The interval after which an unanswered message is resent. */
  public Duration resend() {
    var twice = heartbeat.plus(heartbeat); // multipliedBy would use BigDecimal
    return twice.compareTo(RESEND_MAX) < 0 ? twice : RESEND_MAX;
  }

  /** The silence after which a standby reads its WAL position, in case an election follows. */
  public Duration needsPositionAfter() {
    return Duration.ofNanos(suspicion.toNanos() / 2);
  }

  /** The silence after which a heartbeat is overdue. */
  public Duration overdue() {
    return heartbeat.plusNanos(heartbeat.toNanos() / 2);
  }

  /**
   * The silence after which the leader counts a standby as unreachable. It is shorter than {@code
   * suspicion} because taking a standby out of the synchronous set ends no session.
   */
  public Duration standbyTimeout() {
    var timeout = heartbeat.plus(ANSWER_WITHIN);
    return timeout.compareTo(suspicion) < 0 ? timeout : suspicion;
  }
}
