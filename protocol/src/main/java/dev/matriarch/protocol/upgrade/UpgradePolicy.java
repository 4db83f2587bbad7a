package dev.matriarch.protocol.upgrade;

import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Assigns the members their parts in an upgrade. Problems are sentences for the operator. */
public final class UpgradePolicy {
  private UpgradePolicy() {}

  /** Why this member cannot even check an upgrade. */
  public static Optional<String> obstacle(NodeView view, int to) {
    var obstacle = AcceptDataPolicy.ofHolder(view).stream().findFirst();
    if (obstacle.isPresent()) {
      return obstacle;
    }
    if (!view.holdsLease()
        || view.self().role() != PgRole.PRIMARY
        || view.self().serverVersion().isEmpty()) {
      return Optional.of(view.self().node() + " is not running as the primary");
    }
    return Optional.of(
            "the cluster runs PostgreSQL %d, and --to must name a later version"
                .formatted(major(view)))
        .filter(_ -> to <= major(view));
  }

  private static int major(NodeView view) {
    return view.self().serverVersion().orElseThrow() / 10_000;
  }

  /** For members that all have equivalent table files. */
  public static UpgradePlan plan(
      NodeView view, UpgradeRequest.Options options, long id, String suffix) {
    return plan(view, options, id, suffix, Set.of());
  }

  /**
   * By default, a standby that must be cloned anyway is kept, or else the one that is least fit to
   * lead. There must be no obstacle.
   *
   * @param unlinkable members whose table files differ from the leader's, as in their checksums
   */
  public static UpgradePlan plan(
      NodeView view,
      UpgradeRequest.Options options,
      long id,
      String suffix,
      Set<NodeId> unlinkable) {
    var standbys =
        standbys(view)
            .sorted(
                Comparator.comparing((MemberStatus it) -> !unlinkable.contains(it.node()))
                    .thenComparingInt(it -> it.tags().failoverPriority())
                    .thenComparingInt(it -> it.tags().syncPriority())
                    .thenComparing(it ->
                        view.record().flatMap(ClusterRecord::sync).filter(it::isIn).isPresent()))
            .map(MemberStatus::node)
            .toList();
    var kept =
        standbys.stream()
            .filter(it -> options.keep().orElse(it.value()).equals(it.value()))
            .findFirst();
    var linked =
        standbys.stream()
            .filter(it -> !kept.equals(Optional.of(it)) && !unlinkable.contains(it))
            .sorted()
            .toList();
    return new UpgradePlan(id, suffix, major(view), options, view.self().node(), linked, kept);
  }

  /** A delayed replica, or one that replays only the archive, would not reach the checkpoint. */
  private static Stream<MemberStatus> standbys(NodeView view) {
    return others(view).filter(it -> !it.tags().isDelayed() && !it.tags().noStream());
  }

  /** The other members that have data. */
  public static Stream<MemberStatus> others(NodeView view) {
    return view.members().values().stream()
        .filter(it -> it.postgres().isPresent() && !it.node().equals(view.self().node()));
  }

  public static List<String> problems(NodeView view, UpgradePlan plan) {
    var problems = new ArrayList<>(AcceptDataPolicy.beforePause(view, true));
    Request.UPGRADE.refusal(view.mode()).ifPresent(problems::add);
    for (var member : view.allMembers()) {
      var status = view.statusIfReachable(member);
      if (status.isEmpty()) {
        problems.add("%s is unreachable. Start its agent, or remove the member.".formatted(member));
      } else if (view.settings().maintenance().contains(member)) {
        problems.add("%s is in maintenance mode. End that first.".formatted(member));
      }
    }
    others(view)
        .filter(it -> !it.replicates())
        .forEach(it ->
            problems.add("%s is not replicating. See `matriarch list`.".formatted(it.node())));
    view.self()
        .backup()
        .flatMap(BackupReport::archiver)
        .ifPresent(
            it -> problems.add("the archiving of %s fails. Repair it first.".formatted(it.file())));
    keepProblem(view, plan).or(() -> strictProblem(view, plan)).ifPresent(problems::add);
    return problems;
  }

  /** The leader would otherwise find this only after it has stopped the primary. */
  private static Optional<String> strictProblem(NodeView view, UpgradePlan plan) {
    var needsStandby =
        view.settings().synchronous().keepsStandby(view.record().flatMap(ClusterRecord::sync));
    var hasOne =
        others(view)
            .anyMatch(it -> plan.linked().contains(it.node()) && it.tags().syncPriority() > 0);
    return Optional.of(
            "no standby that may be synchronous would link its data. To upgrade without one, set"
                + " synchronous_mode_strict to false.")
        .filter(_ -> needsStandby && !hasOne);
  }

  /** Why the plan cannot satisfy {@code --keep}. */
  public static Optional<String> keepProblem(NodeView view, UpgradePlan plan) {
    var keep = plan.options().keep();
    if (keep.equals(Optional.of(UpgradeRequest.Options.KEEP_NONE))) {
      return Optional.empty();
    }
    if (keep.isPresent() && plan.kept().isEmpty()) {
      return Optional.of(
          "--keep: %s is not a standby that streams without a delay".formatted(keep.get()));
    }
    return Optional.of(
            "no standby can be spared to keep the old data. Take a backup, and use --keep none;"
                + " only that backup can then undo the upgrade.")
        .filter(_ -> plan.kept().isEmpty() || plan.linked().size() < linksNeeded(view, plan));
  }

  /**
   * How many standbys must have the converted data: those that a commit waits for, and at least
   * one.
   */
  public static int linksNeeded(NodeView view, UpgradePlan plan) {
    var copies = view.record().flatMap(ClusterRecord::sync).map(SyncSet::copies).orElse(1);
    return plan.linked().isEmpty() && plan.kept().isEmpty() ? 0 : Math.max(1, copies - 1);
  }

  /** The problem of a primary that could not commit or archive after a change of the version. */
  static String unverified(String reason) {
    return "the new primary could not commit and archive: %s. See PostgreSQL's log. The archive must accept this version; with pgBackRest, run stanza-upgrade."
        .formatted(reason);
  }
}
