package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.util.Optional;

/** Checks whether a member may be removed from the voters. The election checks the quorum. */
public final class RemovalPolicy {
  private RemovalPolicy() {}

  /** The refusal, or empty if the removal may be proposed. */
  public static Optional<OperatorAnswer> obstacle(NodeId member, NodeView view) {
    var votes = view.record().map(ClusterRecord::voterNodes).filter(it -> it.contains(member));
    if (!view.holdsLease()) {
      return Optional.of(
          OperatorAnswer.notPossible(
              view.leader()
                  .map("this member is not the leader. Send the request to %s."::formatted)
                  .orElse("the cluster has no leader, so no member can be removed")));
    }
    if (votes.isEmpty()) {
      return Optional.of(OperatorAnswer.notPossible("%s is not a voting member".formatted(member)));
    }
    return view.statusIfReachable(member).isPresent()
        ? Optional.of(
            OperatorAnswer.notPossible(
                "the agent of %s is running. Stop it first, or the member rejoins automatically."
                    .formatted(member)))
        : Optional.empty();
  }

  /** What the operator is told once the election has decided. */
  public static OperatorAnswer answer(NodeId member, ElectionEffect.Verdict verdict) {
    return switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ ->
          new OperatorAnswer(
              OperatorAnswer.Result.DONE,
              "%s was removed from the voting members".formatted(member));
      case ElectionEffect.Verdict.Refused(var why) ->
          OperatorAnswer.notPossible("could not remove %s: %s".formatted(member, why));
      case ElectionEffect.Verdict.Unknown(var why) ->
          new OperatorAnswer(
              OperatorAnswer.Result.UNKNOWN,
              "could not confirm the removal of %s: %s".formatted(member, why));
    };
  }
}
