package dev.matriarch.backup.restore;

import dev.matriarch.backup.repository.ListedArchive;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.backup.ArchiveCoverage;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.StepFailure;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The backups and the WAL archive of the running cluster, in all of its repositories. Calls block,
 * and throw {@link PgBackRest.Failure}.
 *
 * @param stanza also with the data from before major upgrades
 * @param own its databases that have the cluster's data
 */
public record ClusterArchive(
    NodeView view,
    PgBackRest pgBackRest,
    Stanza stanza,
    List<Stanza.Database> own,
    ListedArchive wal) {
  /**
   * Reads the list of backups.
   *
   * @throws StepFailure if the cluster has no readable stanza
   */
  public static ClusterArchive read(PostgresHost host, NodeView view) {
    StepFailure.ifAny(RestoreRules.unconfigured(view).stream().toList());
    host.resources().repositoryWasRead().set(true);
    var pgBackRest = new PgBackRest(host, view.settings().backup().orElseThrow().stanza());
    var stanza = pgBackRest.infoWithFormerData();
    StepFailure.ifAny(BackupRules.unavailable(stanza).stream().toList());
    var identifier = view.record().flatMap(ClusterRecord::systemIdentifier);
    var own =
        stanza.databases().stream()
            .filter(it -> identifier.equals(Optional.of(it.systemIdentifier())))
            .toList();
    var wal =
        ControlFile.read(host.dataDir())
            .map(it -> new ListedArchive(pgBackRest, own, it.walSegmentBytes()))
            .orElseGet(() -> ListedArchive.ofBackups(pgBackRest, stanza, own));
    return new ClusterArchive(view, pgBackRest, stanza, own, wal);
  }

  /** Empty without backups, and in a standby cluster, which writes no WAL of its own. */
  public static Optional<Position> end(PostgresHost host, NodeView view) {
    return view.settings().backup().isEmpty() || view.record().orElseThrow().followsSource()
        ? Optional.empty()
        : read(host, view).wal().end();
  }

  /** The archived segments of the current data after its oldest good backup, newest first. */
  public Stream<String> segments() {
    return RestoreRules.timelines(view.record().orElseThrow(), new RestoreTarget.Latest())
        .flatMap(this::coverage)
        .map(ArchiveCoverage::segments)
        .orElseGet(Stream::empty);
  }

  /** Empty if the archive has none of these timelines. */
  Optional<ArchiveCoverage> coverage(RestoreRules.Timelines timelines) {
    return own.isEmpty() ? Optional.empty() : RestoreRules.coverage(stanza, wal, timelines, view);
  }
}
