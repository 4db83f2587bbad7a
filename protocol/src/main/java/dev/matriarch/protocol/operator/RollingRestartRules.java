package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.postgres.LimitParameters;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.SlotRow;
import dev.matriarch.protocol.slot.SlotSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The order of a rolling restart, and when each step may begin. Obstacles are sentences for the
 * operator.
 */
public final class RollingRestartRules {
  public sealed interface Step {
    Member member();

    record RestartReplica(Member member) implements Step {}

    /** That restarts a primary; a standby leader needs a separate restart. */
    record SwitchOver(Member member) implements Step {}

    /**
     * A switchover would not do: every standby runs with the old limit, and keeps it as primary.
     */
    record RestartPrimary(Member member, List<String> loweredLimits) implements Step {}
  }

  private RollingRestartRules() {}

  /**
   * The leader comes last. But a standby must not have a limit such as {@code max_connections}
   * below its primary's: a lowered one must reach the primary first, a raised one the standbys.
   */
  public static List<Step> steps(List<Member> chosen) {
    var replicas =
        chosen.stream().filter(it -> !it.leads()).<Step>map(Step.RestartReplica::new).toList();
    var steps = new ArrayList<>(replicas);
    chosen.stream()
        .filter(Member::leads)
        .forEach(leader -> {
          var lowered = limits(leader, true);
          if (!leader.isPrimary() || lowered.isEmpty()) {
            steps.add(new Step.SwitchOver(leader));
            return;
          }
          steps.addFirst(new Step.RestartPrimary(leader, lowered));
          if (!limits(leader, false).isEmpty()) {
            steps.addAll(0, replicas);
          }
        });
    return steps;
  }

  private static List<String> limits(Member member, boolean lowered) {
    return member.pendingRestartReason().entrySet().stream()
        .filter(
            it -> LimitParameters.contains(it.getKey()) && it.getValue().isDecrease() == lowered)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Why the first step cannot begin. */
  public static Optional<String> obstacle(ClusterReport cluster, List<Step> steps) {
    var hasSuccessor = cluster.members().stream().anyMatch(Member::mayBePromoted);
    return healthProblem(cluster)
        .or(() ->
            steps.stream()
                .filter(it -> it instanceof Step.SwitchOver && !hasSuccessor)
                .map(it ->
                    "no other member can replace %s as the leader, so restart it without --rolling"
                        .formatted(it.member().name()))
                .findFirst());
  }

  /** Why the next step cannot begin yet; {@code before} is from before the first. */
  public static Optional<String> notRecovered(ClusterReport before, ClusterReport now) {
    return healthProblem(now)
        .or(() ->
            Optional.of("a standby is not synchronous again yet")
                .filter(_ -> synchronous(now) < synchronous(before)));
  }

  /** Why the switchover has to wait: it is refused while the successor lacks a logical slot. */
  public static Optional<String> slotsNotRecovered(List<SlotRow> before, List<SlotRow> now) {
    var wereReady =
        before.stream()
            .filter(
                it -> it.plugin().isPresent() && it.state().equals(SlotSummary.State.READY.text()))
            .map(SlotRow::name)
            .toList();
    return now.stream()
        .filter(it ->
            wereReady.contains(it.name()) && it.state().equals(SlotSummary.State.WAITING.text()))
        .map(it ->
            "the logical slot %s is not ready again: %s"
                .formatted(it.name(), it.reason().orElse("")))
        .findFirst();
  }

  static Optional<String> healthProblem(ClusterReport cluster) {
    if (cluster.leader().isEmpty()) {
      return Optional.of("the cluster has no leader");
    }
    return cluster.members().stream()
        .filter(it -> !it.isWitness() && !it.replicates() && !(it.leads() && it.isRunning()))
        .map(it -> it.name() + " " + problem(it))
        .findFirst();
  }

  private static String problem(Member member) {
    if (member.isUnreachable()) {
      return "is unreachable";
    }
    return member.isRunning()
        ? "is not streaming"
        : "is not healthy (state: %s)".formatted(member.state());
  }

  private static long synchronous(ClusterReport cluster) {
    return cluster.members().stream().filter(Member::isSynchronous).count();
  }
}
