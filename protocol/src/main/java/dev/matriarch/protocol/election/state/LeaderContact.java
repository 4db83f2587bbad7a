package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.Optional;

/**
 * What a node hears of its leader.
 *
 * @param lastAt when the leader was last heard
 * @param widestGap the widest gap between two beats, fading away; a longer gap was an outage, and
 *     counts only as long as this node was willing to wait; negative: no heartbeat has arrived yet
 * @param released the leader gave its lease up
 * @param handOver what it said then, as long as that decides who stands first
 * @param because what it went for; empty: not known
 * @param leaderPosition how far its WAL went when it told that last
 * @param hasLetGo since then, a better candidate was let go first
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

  /** A leader that goes says where its WAL ends, if it knows. */
  public LeaderContact endedAt(Optional<Position> end) {
    return new LeaderContact(
        lastAt, widestGap, released, handOver, because, end.or(() -> leaderPosition), hasLetGo);
  }

  /** For the history. */
  public String whyGone(String what) {
    return because.map(it -> what + ": " + it).orElse(what);
  }

  public LeaderContact lettingGo() {
    return new LeaderContact(lastAt, widestGap, released, handOver, because, leaderPosition, true);
  }

  /**
   * A link that is known to be rough earns more, up to four times as much.
   *
   * <p>What lasts longer was an outage, of the link or of this host: how long it took until
   * somebody mended it says nothing about how evenly beats come. So it counts for no more than
   * this, which is half as much patience again: a host that has too little to do its work gets to
   * any patience in a few gaps, and one cut that was healed is forgotten within seconds.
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
