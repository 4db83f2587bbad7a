package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The color and the label of one member, which displays show without judging for themselves. A
 * member is healthy only if it does its job and has no warning; the leader only if the cluster has
 * no alarm either.
 *
 * @param weight a warning or an alarm; empty if the member is healthy
 * @param state a few words
 */
public record MemberHealth(Optional<Severity> weight, String state, Link link) {

  /** How a member gets its WAL. */
  public enum Link {
    /** It is the leader or a witness, or the cluster is stopped. */
    NONE,
    STREAMING,
    /** From the archive, after a delay, or by a clone or rewind. */
    INDIRECT,
    BROKEN
  }

  /**
   * Judges one member.
   *
   * @param passesOwnChecks see {@link HealthAssessment#of}
   */
  static MemberHealth of(
      ExplanationFacts cluster, NodeId node, List<Condition> conditions, boolean passesOwnChecks) {
    var leads = cluster.leads(node);
    var own = conditions.stream().filter(it -> it.member().equals(Optional.of(node))).toList();
    var health =
        cluster
            .currentStatus(node)
            .map(it -> reachable(cluster, it, own))
            .orElse(degraded("unreachable", Link.BROKEN));
    var failsChecks =
        cluster.isSelf(node)
            ? !passesOwnChecks
            : own.stream().anyMatch(it -> it.has(ConditionCode.LOGINS_FAILING));
    if (failsChecks && health.weight.isEmpty()) {
      health =
          new MemberHealth(
              Optional.of(leads ? Severity.ALARM : Severity.WARNING),
              "failing health checks",
              health.link);
    }
    var weight =
        Stream.of(
                health.weight.stream(),
                own.stream().map(Condition::severity).filter(it -> it != Severity.NOTE),
                conditions.stream()
                    .map(Condition::severity)
                    .filter(it -> leads && it == Severity.ALARM))
            .flatMap(it -> it)
            .max(Comparator.naturalOrder());
    return new MemberHealth(weight, health.state, health.link);
  }

  private static MemberHealth reachable(
      ExplanationFacts cluster, MemberStatus status, List<Condition> own) {
    if (status.postgres().isEmpty()) {
      return new MemberHealth(Optional.empty(), "votes only", Link.NONE);
    }
    if (cluster.view().mode().isStopped()) {
      return degraded(status.stateText(), Link.NONE);
    }
    return cluster.leads(status.node()) ? leader(status) : follower(cluster, status, own);
  }

  private static MemberHealth leader(MemberStatus status) {
    return ExplanationFacts.serves(status)
        ? new MemberHealth(Optional.empty(), status.stateText(), Link.NONE)
        : new MemberHealth(
            Optional.of(Severity.ALARM),
            ExplanationFacts.runs(status) ? "not promoted yet" : status.stateText(),
            Link.NONE);
  }

  private static MemberHealth follower(
      ExplanationFacts cluster, MemberStatus status, List<Condition> own) {
    if (status.rebuilding().isPresent()) {
      return degraded(status.stateText(), Link.INDIRECT);
    }
    if (!ExplanationFacts.runs(status)) {
      return degraded(status.stateText(), Link.BROKEN);
    }
    // PostgreSQL reports streaming for a minute after it has lost the primary.
    if (cluster
        .leader()
        .flatMap(cluster::currentStatus)
        .filter(ExplanationFacts::serves)
        .isEmpty()) {
      return degraded("no primary", Link.BROKEN);
    }
    var streams = ExplanationFacts.streams(status);
    var state = status.replicationState().orElse(status.stateText());
    if (!(streams || MemberStatus.replicates(state, status.tags().noStream()))
        || own.stream().anyMatch(it -> it.has(ConditionCode.NOT_REPLICATING))) {
      return degraded("not replicating", Link.BROKEN);
    }
    return new MemberHealth(Optional.empty(), state, streams ? Link.STREAMING : Link.INDIRECT);
  }

  private static MemberHealth degraded(String state, Link link) {
    return new MemberHealth(Optional.of(Severity.WARNING), state, link);
  }
}
