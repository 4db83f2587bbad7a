package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.response.BackupStatus;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.ConditionReport;
import dev.matriarch.protocol.response.SlotRow;
import dev.matriarch.protocol.slot.SlotSummary;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Whether the cluster can spare a member for planned work on its host. Unattended work asks for
 * more than {@link LastStandby} does, which lets an operator repair a degraded cluster.
 */
public final class AbsenceRules {
  /** A member's absence makes none of these worse. Members differ until all are upgraded. */
  private static final Set<String> HARMLESS_WARNINGS =
      codes(
          ConditionCode.MEMBERS_DIFFER,
          ConditionCode.CERTIFICATE_PROBLEM,
          ConditionCode.SLOT_RETAINS_WAL,
          ConditionCode.COMMITS_UNPROTECTED,
          ConditionCode.COMMIT_GUARD_MISSING,
          ConditionCode.RESTORE_TEST_FAILED,
          ConditionCode.EVENT_COMMAND_FAILED);

  private static final Set<String> AWAITED_NOTES =
      codes(ConditionCode.REHEARSAL_PENDING, ConditionCode.PROCEDURE_RUNNING);

  private AbsenceRules() {}

  /**
   * Why the member cannot go now. Its own health counts too, unless it is in maintenance mode.
   *
   * @param slots as the leader sees them; empty if it has not answered
   */
  public static Optional<String> obstacle(
      ClusterReport cluster, Optional<List<SlotRow>> slots, Member member) {
    var serving = cluster.only(it -> !(it.equals(member) && isInMaintenance(it)));
    return Optional.of("the cluster is paused")
        .filter(_ -> cluster.pause())
        .or(() -> otherMaintenance(serving))
        .or(() -> RollingRestartRules.healthProblem(serving))
        .or(() -> missingStandby(cluster, member))
        .or(() -> condition(serving, member))
        .or(() ->
            slots.isPresent()
                ? slotAtRisk(slots.get(), member)
                : Optional.of("the leader does not report its replication slots"))
        .or(() -> runningBackup(member));
  }

  private static Optional<String> otherMaintenance(ClusterReport serving) {
    return serving.members().stream()
        .filter(AbsenceRules::isInMaintenance)
        .map(it -> it.name() + " is in maintenance mode")
        .findFirst();
  }

  /** A synchronous standby passes its place on only when its maintenance begins. */
  private static Optional<String> missingStandby(ClusterReport cluster, Member member) {
    var others = cluster.only(it -> !it.equals(member) && !it.isWitness()).members();
    if (others.stream().filter(it -> it.leads() || new Tags(it.tags()).syncPriority() > 0).count()
        < 2) {
      return Optional.of(
          "without %s, the cluster has no standby that can be synchronous"
              .formatted(member.name()));
    }
    var passesOn = member.isSynchronous() && !isInMaintenance(member);
    return Optional.of("no other standby is synchronous")
        .filter(_ -> !passesOn && others.stream().noneMatch(Member::isSynchronous));
  }

  private static Optional<String> condition(ClusterReport serving, Member member) {
    return serving.conditions().orElse(List.of()).stream()
        .filter(it -> !(isInMaintenance(member) && it.member().equals(Optional.of(member.name()))))
        .filter(AbsenceRules::stands)
        .map(it -> it.code() + ": " + it.text())
        .findFirst();
  }

  private static boolean stands(ConditionReport condition) {
    return condition.severity().equals(Severity.NOTE.text())
        ? AWAITED_NOTES.contains(condition.code())
        : !HARMLESS_WARNINGS.contains(condition.code());
  }

  private static Optional<String> slotAtRisk(List<SlotRow> slots, Member member) {
    return slots.stream()
        .filter(it -> it.plugin().isPresent())
        .filter(it ->
            it.state().equals(SlotSummary.State.WAITING.text())
                || (member.leads() && it.state().equals(SlotSummary.State.NOT_KEPT.text())))
        .map(it ->
            "the logical slot %s would not survive a change of the leader: %s"
                .formatted(it.name(), it.reason().orElse(it.state())))
        .findFirst();
  }

  private static Optional<String> runningBackup(Member member) {
    return member
        .backup()
        .flatMap(BackupStatus::job)
        .filter(it -> it.label().isEmpty() && it.error().isEmpty())
        .map(_ -> member.name() + " is taking a backup");
  }

  private static boolean isInMaintenance(Member member) {
    return Boolean.TRUE.equals(member.tags().get("maintenance"));
  }

  private static Set<String> codes(ConditionCode... codes) {
    return Stream.of(codes).map(ConditionCode::text).collect(Collectors.toUnmodifiableSet());
  }
}
