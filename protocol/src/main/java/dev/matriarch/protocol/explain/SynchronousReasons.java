package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Comparator;
import java.util.Optional;

/** Why a member is or is not a synchronous standby. */
final class SynchronousReasons {
  private SynchronousReasons() {}

  static Verdict of(ExplanationFacts cluster, NodeId node) {
    var mode = cluster.limits().synchronous().mode();
    var set = cluster.set();
    if (set.isEmpty()) {
      return Verdict.no(
          mode == SyncMode.OFF
              ? "synchronous_mode is off"
              : progress(cluster, node, "the leader has not enabled synchronous replication yet"));
    }
    if (cluster.leads(node)) {
      return Verdict.no(ofLeader(cluster, set.get()));
    }
    var status = cluster.status(node);
    return status.filter(it -> it.isIn(set.get())).isPresent()
            || (status.isEmpty() && names(set.get(), node))
        ? Verdict.yes(inSet(cluster, set.get(), node))
        : Verdict.no(status.map(it -> outside(cluster, set.get(), it)).orElse(SILENT));
  }

  private static final String SILENT = "its agent is unreachable";
  private static final String TURNED_OFF = "synchronous_mode is being turned off";

  private static boolean names(SyncSet set, NodeId node) {
    return set.copies() > 1 && set.names(node);
  }

  private static String ofLeader(ExplanationFacts cluster, SyncSet set) {
    if (set.copies() == 1) {
      return cluster.limits().synchronous().requiresStandby(cluster.record())
          ? "it is the leader; no synchronous standby is available, so commits are blocked"
              + " (synchronous_mode_strict)"
          : "it is the leader; no synchronous standby is available, so commits are acknowledged"
              + " without replication";
    }
    return "it is the leader; " + copies(set);
  }

  private static String copies(SyncSet set) {
    return "each commit is stored on %d of {%s} before it is acknowledged"
        .formatted(set.copies(), ExplanationFacts.names(set.members()));
  }

  private static String inSet(ExplanationFacts cluster, SyncSet set, NodeId node) {
    var doubt = cluster.status(node).map(SynchronousReasons::doubt).orElse("; " + SILENT);
    var ends =
        cluster.limits().synchronous().mode() == SyncMode.OFF
            ? "; " + progress(cluster, node, TURNED_OFF)
            : "";
    return copies(set) + doubt + ends;
  }

  private static String doubt(MemberStatus status) {
    return status
        .awaitsRebuild()
        .map("; it is "::concat)
        .orElse(ExplanationFacts.streams(status) ? "" : "; it is not streaming at the moment");
  }

  private static String outside(ExplanationFacts cluster, SyncSet set, MemberStatus status) {
    var policy = cluster.limits().synchronous();
    if (status.postgres().isEmpty()) {
      return "it is a witness, which does not run PostgreSQL";
    }
    if (policy.mode() == SyncMode.OFF) {
      return progress(cluster, status.node(), TURNED_OFF);
    }
    if (status.tags().syncPriority() <= 0) {
      return Boolean.TRUE.equals(status.tags().values().get("nosync"))
          ? status.tags().imposedBecause().orElse("its nosync tag is set")
          : "its sync_priority tag is %d".formatted(status.tags().syncPriority());
    }
    if (!cluster.policy().placement().admits(status.node())) {
      return "it is on another site than the leader, and synchronous_cross_site is local_only";
    }
    var parent = status.tags().replicateFrom().filter(it -> !cluster.leads(it));
    if (parent.isPresent() && status.upstream().equals(parent)) {
      return "it streams from %s, and only standbys of the leader can be synchronous"
          .formatted(parent.get());
    }
    if (!IncarnationName.canName(status.node())) {
      return "its name cannot be used in synchronous_standby_names: the limit is %d printable ASCII characters"
          .formatted(IncarnationName.NODE_MAX);
    }
    if (!ExplanationFacts.streams(status)) {
      return "it is not streaming (%s)"
          .formatted(
              ExplanationFacts.runs(status)
                  ? status.replicationState().orElse("no replication")
                  : status.state().text());
    }
    return lag(cluster, status)
        .or(() -> another(set, status))
        .or(() -> chosen(cluster, set))
        .orElseGet(() ->
            progress(
                cluster,
                status.node(),
                "it is streaming, and the leader is adding it to the synchronous set"));
  }

  /** Says that a change of the synchronous set is under way, unless something prevents it. */
  private static String progress(ExplanationFacts cluster, NodeId node, String change) {
    if (cluster.record().filter(ClusterRecord::followsSource).isPresent()) {
      return "a standby cluster has no synchronous replication";
    }
    var primary = cluster.leader().flatMap(cluster::status).filter(ExplanationFacts::isPrimary);
    if (primary.isEmpty()) {
      return "the synchronous set cannot change without a running primary";
    }
    return cluster
        .conditions(primary.get().node())
        .filter(it ->
            it.subject().equals(ConditionCode.subjectOfTask(StandbyNames.TASK))
                || (it.has(ConditionCode.FOREIGN_STANDBY)
                    && IncarnationName.parse(it.subject())
                        .filter(name -> name.node().equals(node))
                        .isPresent()))
        .map(it ->
            (it.has(ConditionCode.FOREIGN_STANDBY) ? "the leader " : "on the leader, ") + it.text())
        .findFirst()
        .orElse(change);
  }

  private static Optional<String> lag(ExplanationFacts cluster, MemberStatus status) {
    var limit = cluster.limits().synchronous().lagMaxBytes();
    var best =
        cluster.view().members().values().stream()
            .filter(ExplanationFacts::streams)
            .flatMap(it -> it.newest().stream())
            .max(Comparator.naturalOrder());
    var behind = status.newest().orElse(Lsn.ZERO).bytesBehind(best.orElse(Lsn.ZERO));
    return limit.isPresent() && behind > limit.getAsLong()
        ? Optional.of(
            "it is %d bytes behind the most advanced standby; maximum_lag_on_syncnode is %d"
                .formatted(behind, limit.getAsLong()))
        : Optional.empty();
  }

  private static Optional<String> another(SyncSet set, MemberStatus status) {
    return names(set, status.node())
        ? Optional.of(
            "its data directory was replaced, and the synchronous set still refers to the old one")
        : Optional.empty();
  }

  /** Mode {@code on} chooses {@code synchronous_node_count} standbys, and then keeps them. */
  private static Optional<String> chosen(ExplanationFacts cluster, SyncSet set) {
    var policy = cluster.limits().synchronous();
    return policy.mode() == SyncMode.PRIORITY && set.members().size() > policy.nodeCount()
        ? Optional.of(
            "synchronous_node_count is %d, and the synchronous set is {%s}"
                .formatted(policy.nodeCount(), ExplanationFacts.names(set.members())))
        : Optional.empty();
  }
}
