package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.Position;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * What a follower has heard from its leader.
 *
 * @param lastAt when the last heartbeat or record arrived
 * @param widestGap a decaying maximum of the gaps between heartbeats, each capped at the timeout
 *     then in effect; negative until the first heartbeat
 * @param released whether the leader has released its lease
 * @param succession the switchover that the release began, while it determines who campaigns first
 * @param releaseReason the reason for the release; empty if unknown
 * @param leaderPosition the last WAL position that a leader reported
 * @param hasYielded whether this node has yielded to a better candidate since the last contact
 * @param confirmed the highest that any leader has reported, to this node or to one of its voters
 */
@RecordBuilder
public record LeaderContact(
    Duration lastAt,
    Duration widestGap,
    boolean released,
    Optional<Succession> succession,
    Optional<String> releaseReason,
    Optional<Position> leaderPosition,
    boolean hasYielded,
    Optional<Confirmed> confirmed)
    implements LeaderContactBuilder.With {

  private static final int FADE = 64;
  private static final Duration NOTHING_HEARD = Duration.ofNanos(-1);

  public static LeaderContact since(Duration now) {
    return new LeaderContact(
        now,
        NOTHING_HEARD,
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        Optional.empty());
  }

  /** A leadership has begun; the silence before it says nothing about the link. */
  public LeaderContact withNewLeader(Duration now) {
    return new LeaderContact(
        now,
        widestGap,
        false,
        Optional.empty(),
        Optional.empty(),
        leaderPosition,
        false,
        confirmed);
  }

  public LeaderContact heard(Duration now, Optional<Position> position, Duration suspicion) {
    // The time since this agent started says nothing about the link either.
    var gap =
        widestGap.isNegative() ? Duration.ZERO : shorter(now.minus(lastAt), timeout(suspicion));
    var faded = widestGap.minus(widestGap.dividedBy(FADE));
    return new LeaderContact(
        now,
        longer(gap, faded),
        false,
        Optional.empty(),
        Optional.empty(),
        position.or(() -> leaderPosition),
        false,
        confirmed);
  }

  public LeaderContact releasedBy(Optional<Succession> word) {
    return with().released(true).succession(word).build();
  }

  /** Records the end of WAL from a lease release, if the leader knew it. */
  public LeaderContact withWalEnd(Optional<Position> end) {
    return withLeaderPosition(end.or(() -> leaderPosition));
  }

  /** Keeps the higher of the two positions. */
  @Override
  public LeaderContact withConfirmed(Optional<Confirmed> heard) {
    return with().confirmed(Confirmed.higher(confirmed, heard)).build();
  }

  /** Appends the reason for the release to {@code what}, for the history. */
  public String appendReleaseReason(String what) {
    return releaseReason.map(it -> what + ": " + it).orElse(what);
  }

  public LeaderContact yielded() {
    return withHasYielded(true);
  }

  /**
   * The timeout for this link: 1.5 times the widest recent gap, but between one and four times
   * {@code suspicion}.
   *
   * <p>A gap beyond the timeout was an outage, whose length says nothing about the jitter of
   * heartbeats, so it is capped. Each gap thus extends the timeout by half at most. An overloaded
   * host reaches the maximum after a few gaps, while a single partition is soon forgotten.
   */
  public Duration timeout(Duration suspicion) {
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
