package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import java.util.Optional;

/** Decides when a restore test may use a member's host, and how far it must get. */
public final class RestoreTestRules {
  private RestoreTestRules() {}

  /** Why no test can begin on this member. That is no failure of the backups. */
  public static Optional<String> obstacle(NodeView view) {
    if (view.settings().standbyCluster().isPresent()) {
      return Optional.of("a standby cluster takes no backups. Test those of its source cluster.");
    }
    if (leader(view).isEmpty()) {
      return Optional.of("the cluster has no leader. Run `matriarch explain` for the reason.");
    }
    return RestoreRules.unconfigured(view)
        .or(() ->
            view.members().values().stream()
                .filter(it -> !it.node().equals(view.self().node()) && it.restoreTests().runs())
                .findFirst()
                .map(it -> "a restore test is running on " + it.node()))
        .or(() -> reasonToCancel(view.holdsLease(), view));
  }

  /** Why the member needs its host for itself now. */
  public static Optional<String> reasonToCancel(boolean beganAsLeader, NodeView view) {
    var self = view.self();
    if (view.holdsLease() && !beganAsLeader) {
      return Optional.of(self.node() + " has become the leader");
    }
    if (self.state() != PgState.RUNNING || self.rebuilding().isPresent()) {
      return Optional.of("PostgreSQL is not running on " + self.node());
    }
    return view.members().values().stream()
        .flatMap(it -> it.procedure().stream())
        .findFirst()
        .map("`matriarch %s` is in progress"::formatted);
  }

  /** The first WAL segment that the leader has not archived, if known. */
  public static Optional<String> firstUnarchived(NodeView view) {
    return leader(view).flatMap(MemberStatus::archiveBacklog).map(ArchiveBacklog::firstSegment);
  }

  /** Identifies the data and the repository that a test would be about. */
  public static String subject(ClusterRecord record, Optional<BackupSettings> backup) {
    var repository = backup.flatMap(BackupSettings::repository);
    return String.join(
        " ",
        record.systemIdentifier().orElse(""),
        Long.toString(record.generation().map(Generation::id).orElse(Generation.NONE)),
        backup.map(BackupSettings::stanza).orElse(""),
        repository.flatMap(BackupSettings.Repository::bucket).map(it -> it.name()).orElse("")
            + repository.map(BackupSettings.Repository::path).orElse(""));
  }

  /** Whether a result says nothing about the present backups. Without a subject, its time tells. */
  public static boolean isOutdated(
      RestoreTestReport.Result result, ClusterRecord record, Optional<BackupSettings> backup) {
    if (result.subject().isPresent()) {
      return !result.subject().get().equals(subject(record, backup));
    }
    return record.wholeHistory().stream()
        .filter(HistoryEntry::beginsGeneration)
        .flatMap(it -> it.at().flatMap(ScheduledTime::instant).stream())
        .anyMatch(it -> it.getEpochSecond() > result.finishedAt());
  }

  private static Optional<MemberStatus> leader(NodeView view) {
    return view.leader().flatMap(view::statusIfReachable);
  }
}
