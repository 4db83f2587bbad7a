package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.Optional;

/**
 * What a follower has heard from its leader.
 *
 * @param lastAt when the last heartbeat or record arrived
 * @param widestGap a decaying maximum of the gaps between heartbeats, each capped at the timeout
 *     then in effect; negative until the first heartbeat
 * @param released whether the leader has released its lease
 * @param handOver the switchover that the release began, while it determines who campaigns first
 * @param because the reason for the release; empty if unknown
 * @param leaderPosition the last WAL position that a leader reported
 * @param hasLetGo whether this node has yielded to a better candidate since the last contact
 */
public record LeaderContact(
    Duration lastAt,
    Duration widestGap,
    boolean released,
    Optional<HandOver> handOver,
    Optional<String> because,
    Optional<Position> leaderPosition,
    boolean hasLetGo) {

  private static final int FADE = 64;
  private static final Duration NOTHING_HEARD = Duration.ofNanos(-1);

  public static LeaderContact since(Duration now) {
    return new LeaderContact(
        now, NOTHING_HEARD, false, Optional.empty(), Optional.empty(), Optional.empty(), false);
  }

  /** A leadership has begun; the silence before it says nothing about the link. */
  public LeaderContact begun(Duration now) {
    return new LeaderContact(
        now, widestGap, false, Optional.empty(), Optional.empty(), leaderPosition, false);
  }

  public LeaderContact heard(Duration now, Optional<Position> position, Duration suspicion) {
    // The time since this agent started says nothing about the link either.
    var gap =
        widestGap.isNegative() ? Duration.ZERO : shorter(now.minus(lastAt), patience(suspicion));
    var faded = widestGap.minus(widestGap.dividedBy(FADE));
    return new LeaderContact(
        now,
        longer(gap, faded),
        false,
        Optional.empty(),
        Optional.empty(),
        position.or(() -> leaderPosition),
        false);
  }

  public LeaderContact releasedBy(Optional<HandOver> word) {
    return new LeaderContact(lastAt, widestGap, true, word, because, leaderPosition, hasLetGo);
  }

  public LeaderContact goneFor(Optional<String> cause) {
    return new LeaderContact(
        lastAt, widestGap, released, handOver, cause, leaderPosition, hasLetGo);
  }

  /** Records the end of WAL from a lease release, if the leader knew it. */
  public LeaderContact endedAt(Optional<Position> end) {
    return new LeaderContact(
        lastAt, widestGap, released, handOver, because, end.or(() -> leaderPosition), hasLetGo);
  }

  /** Appends the reason for the release to {@code what}, for the history. */
  public String whyGone(String what) {
    return because.map(it -> what + ": " + it).orElse(what);
  }

  public LeaderContact lettingGo() {
    return new LeaderContact(lastAt, widestGap, released, handOver, because, leaderPosition, true);
  }

  /**
   * The timeout for this link: 1.5 times the widest recent gap, but between one and four times
   * {@code suspicion}.
   *
   * <p>A gap beyond the timeout was an outage, whose length says nothing about the jitter of
   * heartbeats, so it is capped. Each gap thus extends the timeout by half at most. An overloaded
   * host reaches the maximum after a few gaps, while a single partition is soon forgotten.
   */
  public Duration patience(Duration suspicion) {
    var earned = widestGap.plus(widestGap.dividedBy(2));
    return shorter(longer(earned, suspicion), suspicion.multipliedBy(4));
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }
}
