package dev.matriarch.actors.restore;

import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.backup.StanzaMismatch;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the backup and the timeline for a target, and checks this host. It changes nothing. */
record RestorePlanner(PostgresHost host, NodeView view) {
  private static final int DEFAULT_SEGMENT_BYTES = 16 << 20;

  /**
   * Blocks while it reads the repository.
   *
   * @throws StepFailure with one line for each problem
   */
  RestorePlan plan(RestoreTarget target) throws IOException {
    require(RestoreRules.obstacle(view));
    return plan(target, "restore");
  }

  /** As {@link #plan(RestoreTarget)}, for a copy that replaces nothing. */
  RestorePlan planTest() throws IOException {
    return plan(new RestoreTarget.Latest(), RestorePlan.TEST);
  }

  private RestorePlan plan(RestoreTarget target, String purpose) throws IOException {
    if (target instanceof RestoreTarget.At && target.isAfter(Instant.now())) {
      throw new StepFailure("%s is in the future".formatted(target.text()));
    }
    var record = view.record().orElseThrow();
    var pgBackRest = new PgBackRest(host, view.settings().backup().orElseThrow().stanza());
    var stanza = pgBackRest.info();
    require(BackupRules.unavailable(stanza));
    var timelines =
        RestoreRules.timelines(record, target).orElseThrow(() -> noBackup(stanza, target));
    var data = lineage(pgBackRest, database(stanza, record), timelines);
    var backup =
        data.flatMap(it -> RestoreRules.backup(stanza, it, target))
            .orElseThrow(() -> noBackup(stanza, target));
    var plan =
        new RestorePlan(
            target.text(),
            stanza.name(),
            backup.database().repository(),
            backup.summary().label(),
            data.orElseThrow().timeline(),
            RestoreRules.newTimeline(record),
            data.orElseThrow().major(),
            MoveAside.suffix(purpose, LocalDateTime.now(ZoneId.systemDefault())),
            pgBackRest.tablespaces(backup),
            Optional.empty());
    var problems = new RestoreDirectory(host, plan).problems(backup.bytes());

    RestoreRules.tablespaceProblem(tablespacesInUse(), plan.tablespaces().keySet(), timelines)
        .map(it -> plan.onlyTests() ? TestCopy.NEW_TABLESPACE : it)
        .ifPresent(problems::add);
    if (host.resources().tools().find(Optional.of(plan.major()))
        instanceof PostgresInstallation.Search.Missing(var reason)) {
      problems.add(reason);
    }
    require(Optional.of(String.join("\n", problems)).filter(it -> !it.isEmpty()));
    return plan;
  }

  private static Stanza.Database database(Stanza stanza, ClusterRecord record) {
    return stanza.databases().stream()
        .filter(it -> record.systemIdentifier().equals(Optional.of(it.systemIdentifier())))
        .findFirst()
        .orElseThrow(() ->
            new StepFailure(
                "stanza %s is for other data than this cluster's. Check backup.stanza. %s"
                    .formatted(stanza.name(), StanzaMismatch.HOW_TO_RECOVER)));
  }

  /** The newest of the timelines that the archive has; a skipped number has an empty history. */
  Optional<Lineage> lineage(
      PgBackRest pgBackRest, Stanza.Database database, RestoreRules.Timelines timelines) {
    var archived = pgBackRest.archived(database, "");
    for (var timeline = timelines.last(); timeline >= timelines.first(); timeline--) {
      var file = WalName.history(timeline);
      var history =
          archived.contains(file) ? pgBackRest.history(database, file) : TimelineHistory.EMPTY;
      if (!history.ancestors().isEmpty() || timeline == 1) {
        return Optional.of(
            new Lineage(
                database.systemIdentifier(),
                Integer.parseInt(database.major()),
                timeline,
                history,
                ControlFile.read(host.dataDir())
                    .map(ControlData::walSegmentBytes)
                    .orElse(DEFAULT_SEGMENT_BYTES)));
      }
    }
    return Optional.empty();
  }

  private static StepFailure noBackup(Stanza stanza, RestoreTarget target) {
    var oldest =
        stanza.backups().stream().mapToLong(it -> it.summary().finishedAt()).min().stream()
            .mapToObj(it -> " The oldest backup ended at %s.".formatted(Instant.ofEpochSecond(it)))
            .findFirst();
    return new StepFailure(
        "stanza %s has no good backup from which a recovery reaches %s.%s"
            .formatted(stanza.name(), target.text(), oldest.orElse(" Take one first.")));
  }

  private Set<String> tablespacesInUse() throws IOException {
    return MoveAside.linksIn(host.dataDir()).keySet().stream()
        .map(it -> String.valueOf(it.getFileName()))
        .filter(it -> !it.equals("pg_wal"))
        .collect(Collectors.toSet());
  }

  private static void require(Optional<String> problem) {
    if (problem.isPresent()) {
      throw new StepFailure(problem.get());
    }
  }
}
