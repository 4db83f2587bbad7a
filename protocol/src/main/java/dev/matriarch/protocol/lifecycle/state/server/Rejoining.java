package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.timeline.Rejoin;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * The result of comparing the local WAL with a leader's.
 *
 * @param obstacle why the data directory cannot follow as it is, for operators
 * @param isNewCopy the data was cloned and has not streamed since, so another clone would not help
 */
@RecordBuilder
public record Rejoining(
    Optional<Judgement> judgement,
    Optional<String> obstacle,
    boolean isNewCopy,
    Optional<Stall> stall)
    implements RejoiningBuilder.With {
  public static final Rejoining UNKNOWN =
      new Rejoining(Optional.empty(), Optional.empty(), false, Optional.empty());

  private static final Duration FOLLOW_HOLDS = Duration.ofSeconds(10);

  /** The result of one comparison, which is valid only for that leader and term. */
  public record Judgement(OperationResult.Against against, Rejoin rejoin, Duration at) {}

  /** "Can follow" expires; "cannot follow" holds until the data changes. */
  public Optional<Rejoin> against(OperationResult.Against leadership, Duration now) {
    return judgement
        .filter(it -> it.against().equals(leadership))
        .filter(
            it -> it.rejoin() != Rejoin.FOLLOW || now.minus(it.at()).compareTo(FOLLOW_HOLDS) < 0)
        .map(Judgement::rejoin);
  }

  public Rejoining judged(OperationResult.Learned.WalCompared result, Duration now) {
    return with()
        .judgement(Optional.of(new Judgement(result.against(), result.rejoin(), now)))
        .obstacle(result.obstacle())
        .build();
  }

  public Rejoining dataChanged() {
    return with().judgement(Optional.empty()).obstacle(Optional.empty()).build();
  }

  public Rejoining with(Optional<Stall> next) {
    return withStall(next);
  }

  public Rejoining copied() {
    return with().isNewCopy(true).stall(Optional.empty()).build();
  }

  /** The fence may have found more WAL than was compared. */
  public Rejoining measured() {
    return withJudgement(judgement.filter(it -> it.rejoin() != Rejoin.FOLLOW));
  }

  /** The standby streams, which refutes any judgement that it cannot. */
  public Rejoining streaming() {
    return new Rejoining(
        judgement.filter(it -> it.rejoin() == Rejoin.FOLLOW), Optional.empty(), false, stall);
  }
}
