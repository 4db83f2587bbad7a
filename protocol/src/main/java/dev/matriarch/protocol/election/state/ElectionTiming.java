package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.settings.DetectionSettings;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The durations that decide how fast and how safely a failover happens. The components come from
 * {@link DetectionSettings}. A voter's grant lasts {@code ttl}, which is in the cluster record.
 *
 * <p>For example, with the defaults the leader sends a heartbeat every 0.4 s, and the last one that
 * is answered leaves at 0 s. Its host counts as lost after 2 s of silence. If commits need a
 * standby, the voters then fence their standbys and elect a successor. Otherwise they wait: the
 * guardian begins to stop the primary by 4.45 s, the lease ends at 4.95 s, and the grants from 5 s
 * on.
 *
 * <p>The following holds for all settings, because values that are out of range are replaced when
 * they are read. {@code FailoverTimingTest} checks it. The <i>lease</i> is {@link #lease}, or in
 * synchronous mode {@code fenceTimeout} if that is shorter. Safety rests on the first two:
 *
 * <ol>
 *   <li>{@code lease <= ttl * (1 - DRIFT)}: the lease ends before its grants.
 *   <li>{@code kill_after_ms < stop_margin_ms = GUARDIAN_MARGIN}, in the guardian's script: a
 *       primary that ignores SIGQUIT is killed before the lease ends.
 *   <li>{@code 4 * heartbeat + LEASE_RESERVE <= min(ttl, fenceTimeout)}, and therefore {@code 3 *
 *       heartbeat + DEADLINE_STEP + GUARDIAN_MARGIN < lease}: two lost heartbeats do not stop the
 *       primary. With etcd, the same holds for two lost renewals.
 *   <li>{@code PROMOTION_NEEDS + DEADLINE_STEP + GUARDIAN_MARGIN < lease}: a promotion can begin
 *       after a renewal.
 *   <li>{@code 3 * heartbeat <= suspicion}: one lost heartbeat starts no election.
 *   <li>{@code 2 * heartbeat < lease(suspicion)}, which is the lease of a virtual IP address: one
 *       lost heartbeat does not remove the address.
 *   <li>{@code heartbeat < overdue <= needsPositionAfter < suspicion}: a standby probes the leader
 *       and reads its own position before an election, but not while heartbeats are on time.
 *   <li>{@code heartbeat < standbyTimeout <= suspicion}: a standby that answers every heartbeat
 *       stays reachable, and is given up no later than a leader.
 *   <li>{@code resend < roundTimeout}: a lost message is sent again within its round.
 * </ol>
 *
 * <p>No order is enforced between {@code suspicion} and the lease, or between {@code rankStep} and
 * {@code roundTimeout}. {@link Succession} derives the waits of a switchover from the last two.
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
@RecordBuilder
public record ElectionTiming(
    Duration heartbeat,
    Duration suspicion,
    Duration raceBackoff,
    Duration rankStep,
    Duration roundTimeout,
    Optional<Duration> fenceTimeout,
    double drift)
    implements ElectionTimingBuilder.With {

  /** The lower limit of {@code ttl}. */
  public static final Duration TTL_MIN = Duration.ofSeconds(2);

  /** The lower limit of {@code fence_timeout}. */
  public static final Duration FENCE_TIMEOUT_MIN = Duration.ofSeconds(2);

  /** The lower limit of {@code heartbeat}. */
  public static final Duration HEARTBEAT_MIN = Duration.ofMillis(20);

  /** The lower limit of {@code suspicion}, unless {@code heartbeat} is set. */
  public static final Duration SUSPICION_MIN = Duration.ofMillis(300);

  /** The lease must outlast four heartbeats by this much, to allow for a slow disk or network. */
  public static final Duration LEASE_RESERVE = Duration.ofSeconds(1);

  /** How much the rates of two clocks may differ, as a fraction. */
  public static final double DRIFT = 0.01;

  /**
   * The guardian begins to stop PostgreSQL this long before its deadline, and starts no primary
   * from then on. Its script has the same value.
   */
  public static final Duration GUARDIAN_MARGIN = Duration.ofMillis(500);

  /** The guardian gets a new deadline only if that has advanced by this much, or has moved back. */
  public static final Duration DEADLINE_STEP = Duration.ofMillis(250);

  /** A promotion begins only if the guardian lets PostgreSQL run for at least this long. */
  public static final Duration PROMOTION_NEEDS = Duration.ofSeconds(1);

  /** The agent stops a leader's primary that has run without a guardian for this long. */
  public static final Duration UNGUARDED_MAX = Duration.ofSeconds(2);

  /**
   * The grant of a virtual IP address lasts this much longer than {@code suspicion}, so that an
   * overloaded host has time to remove the address.
   */
  public static final Duration ADDRESS_MARGIN = Duration.ofMillis(250);

  /** The default of {@code primary_race_backoff} with the built-in election. */
  private static final Duration RACE_BACKOFF = Duration.ofSeconds(10);

  /**
   * For this long after a failover that silence caused, members wait twice as long for a silent
   * leader. The overload that caused the failover usually moves to the new primary.
   */
  public static final Duration CAUTION = Duration.ofMinutes(1);

  /**
   * A member whose inquiry has no reply for this long was partitioned. With a longer limit, a short
   * outage would go unnoticed, and the leader's connections would have too little time to recover.
   */
  public static final Duration INQUIRY_TIMEOUT_MAX = Duration.ofMillis(250);

  /** How long a standby has to answer a heartbeat. */
  private static final Duration ANSWER_WITHIN = Duration.ofMillis(400);

  /** A pre-vote waits for the last replies for one heartbeat, but at least this long. */
  public static final Duration LATE_REPLIES_MIN = Duration.ofMillis(100);

  /** The shortest rank step. Candidates on distant sites would collide with a shorter one. */
  private static final Duration RANK_STEP_MIN = Duration.ofMillis(150);

  /** How long a candidate waits for answers, unless hosts are known to be slow. */
  private static final Duration ROUND_TIMEOUT = Duration.ofSeconds(1);

  /** The longest interval after which an unanswered message is resent. */
  private static final Duration RESEND_MAX = Duration.ofMillis(200);

  /** A candidate asks again after this time if a voter still has to stop its primary. */
  public static final Duration PRIMARY_STOP_RETRY = Duration.ofMillis(100);

  /** A failed fence or fetch of WAL is retried this soon, because an election waits for it. */
  public static final Duration FENCE_RETRY = Duration.ofMillis(200);

  /**
   * The head start of a preferred candidate. It usually wins in this time, and all members have
   * reported their last WAL.
   */
  public static final Duration PREFERRED_HEAD_START = Duration.ofSeconds(2);

  /**
   * How long after its head start a preferred candidate is awaited at most. This allows for a slow
   * fence, a fetch and a split vote.
   */
  public static final Duration PREFERRED_TIMEOUT = Duration.ofSeconds(15);

  /** How long members that need no other's WAL have to win, after the last lease has ended. */
  public static final Duration ETCD_HEAD_START = Duration.ofSeconds(5);

  /**
   * How long the name breaks a tie: members with different views would wait for each other. It
   * covers several queries, each of which waits for the dead leader.
   */
  public static final Duration ETCD_TIE_TIMEOUT = Duration.ofSeconds(5);

  /**
   * How long a member that goes first has to take the key, after its next loop. It may follow other
   * rules and wait for this one, or be cut off from etcd.
   */
  public static final Duration ETCD_DEFERRAL_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long the others wait for a named successor, which has no position while it is being fenced.
   */
  public static final Duration ETCD_SUCCESSOR_TIMEOUT = Duration.ofSeconds(2);

  /** After stepping down, a member leaves the leader key to the others for this time. */
  public static final Duration ETCD_STEP_DOWN_BACKOFF = Duration.ofSeconds(3);

  /**
   * How long a forced candidate waits for the position of a member that is being started or fenced.
   */
  public static final Duration ETCD_POSITION_TIMEOUT = Duration.ofSeconds(5);

  /** A forced candidate stops fetching WAL after this long without progress. */
  public static final Duration ETCD_FETCH_TIMEOUT = Duration.ofSeconds(10);

  public static final ElectionTiming DEFAULT = of(DetectionSettings.DEFAULT);

  /** Short timeouts, for elections that run in one process. */
  public static final ElectionTiming FAST =
      of(
          new DetectionSettings(
              Duration.ofMillis(100),
              Duration.ofMillis(500),
              Optional.of(Duration.ZERO),
              Optional.of(Duration.ofSeconds(2))));

  public static ElectionTiming of(DetectionSettings settings) {
    return new ElectionTiming(
        settings.heartbeat(),
        settings.suspicion(),
        settings.raceBackoff().orElse(RACE_BACKOFF),
        Collections.max(List.of(RANK_STEP_MIN, settings.heartbeat().multipliedBy(3).dividedBy(2))),
        ROUND_TIMEOUT,
        settings.fenceTimeout(),
        DRIFT);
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
