package dev.matriarch.app.doctor;

import dev.matriarch.backup.job.SharedRepository;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.util.Optional;

/** Reads the pgBackRest repository from this host, and compares it with the leader's report. */
public final class RepositoryChecks {

  private static final String HINT =
      "All members need the same repository. Compare pgBackRest's configuration, credentials and"
          + " mounts on their hosts.";

  private RepositoryChecks() {}

  /** Empty without {@code backup.stanza}, and in a standby cluster, which takes no backups. */
  public static Optional<Finding> of(PostgresHost host, NodeView view) {
    var identifier =
        view.record().filter(it -> !it.followsSource()).flatMap(ClusterRecord::systemIdentifier);
    var last =
        view.leader()
            .flatMap(view::statusIfReachable)
            .flatMap(MemberStatus::backup)
            .flatMap(BackupReport::repository)
            .flatMap(BackupReport.Repository::last);
    return view.settings()
        .backup()
        .flatMap(backup ->
            identifier.map(it -> read(host, new SharedRepository(backup.stanza(), it, last))));
  }

  private static Finding read(PostgresHost host, SharedRepository repository) {
    return repository
        .problemOn(host)
        .map(it -> Check.ARCHIVE.error("this member cannot use the backup repository: " + it, HINT))
        .orElseGet(() -> Check.ARCHIVE.ok("pgBackRest can read stanza " + repository.stanza()));
  }
}
