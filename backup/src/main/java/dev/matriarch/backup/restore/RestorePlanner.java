package dev.matriarch.backup.restore;

import dev.matriarch.backup.repository.BackupManifest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.backup.StanzaMismatch;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the backup and the timeline for a target, and checks this host. It changes nothing. */
public record RestorePlanner(PostgresHost host, NodeView view) {
  /** What to copy, and the WAL that its replay must read. */
  public record Planned(RestorePlan plan, ExpectedWal wal) {}

  /**
   * Blocks while it reads the repository.
   *
   * @param purpose ends the names of the copy's directories, such as {@link RestorePlan#RESTORE}
   * @throws StepFailure with one line for each problem
   */
  public Planned plan(RecoveryRequest request, String purpose) throws IOException {
    var target = request.target();
    if (target instanceof RestoreTarget.At && target.isAfter(Instant.now())) {
      throw new StepFailure("%s is in the future".formatted(target.text()));
    }
    var record = view.record().orElseThrow();
    var archive = ClusterArchive.read(host, view);
    if (archive.own().isEmpty()) {
      throw new StepFailure(
          "stanza %s is for other data than this cluster's. Check backup.stanza. %s"
              .formatted(archive.stanza().name(), StanzaMismatch.HOW_TO_RECOVER));
    }
    var timelines = RestoreRules.timelines(record, target);
    var choice =
        timelines
            .flatMap(archive::coverage)
            .map(it -> RecoveryRules.choose(it, request))
            .orElseGet(() -> RecoveryRules.noBackup(archive.stanza(), archive.own(), target));
    var route =
        switch (choice) {
          case RecoveryRules.Route it -> it;
          case RecoveryRules.Refused it ->
              throw new StepFailure(
                  BackupManifest.explain(
                      archive.pgBackRest(), it, remedy(purpose.equals(RestorePlan.TEST))));
        };

    var backup = route.backup();
    var manifest = BackupManifest.read(archive.pgBackRest(), backup);
    var plan =
        new RestorePlan(
            target.text(),
            archive.stanza().name(),
            backup.database().repository(),
            backup.summary().label(),
            route.timeline(),
            RestoreRules.newTimeline(record),
            Integer.parseInt(backup.database().major()),
            MoveAside.suffix(purpose, LocalDateTime.now(ZoneId.systemDefault())),
            manifest.tablespaces(),
            route.target() instanceof RestoreTarget.Position(var lsn)
                ? Optional.of(lsn)
                : Optional.empty(),
            manifest.damage().map(BackupReport.Damage::text));
    StepFailure.ifAny(problems(plan, backup.bytes(), timelines.orElseThrow()));
    return new Planned(plan, route.wal());
  }

  /** What the operator does about a hole. */
  static String remedy(boolean isTest) {
    return isTest
        ? "See `matriarch backup --list`, and take a new backup."
        : "`matriarch backup --list` shows what can be restored. "
            + RecoveryRules.Refused.STOP_AT_HOLE;
  }

  private List<String> problems(RestorePlan plan, long bytes, RestoreRules.Timelines timelines)
      throws IOException {
    var problems = new RestoreDirectory(host, plan).problems(bytes);
    RestoreRules.tablespaceProblem(tablespacesInUse(), plan.tablespaces().keySet(), timelines)
        .map(it -> plan.onlyTests() ? TestCopy.NEW_TABLESPACE : it)
        .ifPresent(problems::add);
    if (host.resources().tools().find(Optional.of(plan.major()))
        instanceof PostgresInstallation.Search.Missing(var reason)) {
      problems.add(reason);
    }
    return problems;
  }

  private Set<String> tablespacesInUse() throws IOException {
    return LinkedDirectory.of(host.dataDir()).stream()
        .filter(it -> !it.isWal())
        .map(LinkedDirectory::name)
        .collect(Collectors.toSet());
  }
}
