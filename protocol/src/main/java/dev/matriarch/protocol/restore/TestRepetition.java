package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Decides which member repeats a canceled restore test. */
public final class TestRepetition {
  /** How long the cluster must have been calm: what cancels a test often has several steps. */
  public static final Duration PAUSE = Duration.ofMinutes(10);

  private TestRepetition() {}

  /** Whether this member could repeat a test now, and no other would. */
  public static boolean isOwn(NodeView view) {
    var hasBackup =
        view.leader()
            .flatMap(view::statusIfReachable)
            .flatMap(MemberStatus::backup)
            .flatMap(BackupReport::repository)
            .flatMap(BackupReport.Repository::last)
            .isPresent();
    var members =
        view.allMembers().stream().flatMap(it -> view.statusIfReachable(it).stream()).toList();
    return hasBackup
        && RestoreTestRules.obstacle(view).isEmpty()
        && choose(members, view.unreachable().isEmpty()).equals(Optional.of(view.self().node()));
  }

  /**
   * A standby, preferably the one whose test it was; the leader only if it is alone. An earlier
   * agent reports no canceled test, and is not chosen.
   *
   * @param members the reachable ones
   */
  static Optional<NodeId> choose(List<MemberStatus> members, boolean areAll) {
    var withData = members.stream().filter(it -> it.postgres().isPresent()).toList();
    return withData.stream()
        .filter(it -> it.restoreTests().canceled().isPresent())
        .filter(it -> it.replicates() || (areAll && withData.size() == 1))
        .filter(it ->
            it.conditions().orElse(List.of()).stream()
                .noneMatch(condition -> condition.has(ConditionCode.RESTORED_COPY)))
        .min(Comparator.comparing(TestRepetition::isOfOther).thenComparing(MemberStatus::node))
        .map(MemberStatus::node);
  }

  private static boolean isOfOther(MemberStatus member) {
    return !member.restoreTests().canceled().orElseThrow().member().equals(member.node().value());
  }
}
