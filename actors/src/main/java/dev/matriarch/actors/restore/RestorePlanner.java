package dev.matriarch.actors.restore;

import dev.matriarch.actors.backup.BackupManifest;
import dev.matriarch.actors.backup.ListedArchive;
import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.ArchiveCoverage;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.backup.StanzaMismatch;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.restore.RestoreTestRules;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Finds the backup and the timeline for a target, and checks this host. It changes nothing. */
record RestorePlanner(PostgresHost host, NodeView view) {
  private static final int DEFAULT_SEGMENT_BYTES = 16 << 20;

  /** {@code required} is present if only the planner can tell that the replay has ended early. */
  record Planned(RestorePlan plan, Optional<RequiredWal> required) {}

  /**
   * Blocks while it reads the repository.
   *
   * @throws StepFailure with one line for each problem
   */
  Planned plan(RestoreRequest.Begin request) throws IOException {
    require(RestoreRules.obstacle(view));
    // A recovery to a time fails by itself if it does not get there.
    var needsAllWal = request.target() instanceof RestoreTarget.Latest && !request.stopsAtHole();
    return plan(request.target(), "restore", needsAllWal, request.allowsDamage());
  }

  /** As {@link #plan(RestoreRequest.Begin)}, for a copy that replaces nothing. */
  RestorePlan planTest() throws IOException {
    return plan(new RestoreTarget.Latest(), RestorePlan.TEST, false, false).plan();
  }

  private Planned plan(
      RestoreTarget target, String purpose, boolean needsAllWal, boolean allowsDamage)
      throws IOException {
    if (target instanceof RestoreTarget.At && target.isAfter(Instant.now())) {
      throw new StepFailure("%s is in the future".formatted(target.text()));
    }
    var record = view.record().orElseThrow();
    var pgBackRest = new PgBackRest(host, view.settings().backup().orElseThrow().stanza());
    var stanza = allowsDamage ? pgBackRest.info().allowingDamage() : pgBackRest.info();
    require(BackupRules.unavailable(stanza));
    var timelines =
        RestoreRules.timelines(record, target).orElseThrow(() -> noBackup(stanza, target));
    var data = lineage(pgBackRest, database(stanza), timelines);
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
            BackupManifest.read(pgBackRest, backup).tablespaces(),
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
    var end =
        needsAllWal
            ? endOfWal(pgBackRest, stanza, backup, data.orElseThrow(), timelines)
            : Optional.<String>empty();
    return new Planned(plan, end.map(it -> new RequiredWal(plan.suffix(), it)));
  }

  /** The first segment that is not archived. Fails if the archive has later ones. */
  private Optional<String> endOfWal(
      PgBackRest pgBackRest,
      Stanza stanza,
      Stanza.Backup backup,
      Lineage data,
      RestoreRules.Timelines timelines) {
    var directories =
        archive(pgBackRest, databases(stanza)).names("").stream()
            .filter(it -> !it.contains("."))
            .collect(Collectors.toSet());
    var span =
        RestoreRules.span(
            backup,
            data,
            timelines,
            RestoreTestRules.firstUnarchived(view),
            directories,
            archived(pgBackRest, stanza));
    require(
        span.flatMap(ArchiveCoverage.Span::hole)
            .map(it ->
                "the WAL archive has a hole: %s is missing, so later commits cannot be recovered. `matriarch backup --list` shows what can be restored. To accept their loss, add --stop-at-hole."
                    .formatted(it)));
    return span.map(it -> data.segment(it.end()));
  }

  /** This cluster's data in each repository. */
  List<Stanza.Database> databases(Stanza stanza) {
    var identifier = view.record().orElseThrow().systemIdentifier();
    return stanza.databases().stream()
        .filter(it -> identifier.equals(Optional.of(it.systemIdentifier())))
        .toList();
  }

  /** Lists a directory of the archive. A recovery takes each segment from any repository. */
  Function<String, Set<String>> archived(PgBackRest pgBackRest, Stanza stanza) {
    return archive(pgBackRest, databases(stanza))::names;
  }

  private ListedArchive archive(PgBackRest pgBackRest, List<Stanza.Database> databases) {
    return new ListedArchive(
        pgBackRest,
        databases,
        ControlFile.read(host.dataDir())
            .map(ControlData::walSegmentBytes)
            .orElse(DEFAULT_SEGMENT_BYTES));
  }

  private Stanza.Database database(Stanza stanza) {
    return databases(stanza).stream()
        .findFirst()
        .orElseThrow(() ->
            new StepFailure(
                "stanza %s is for other data than this cluster's. Check backup.stanza. %s"
                    .formatted(stanza.name(), StanzaMismatch.HOW_TO_RECOVER)));
  }

  /** The newest of the timelines that the archive has; a skipped number has an empty history. */
  Optional<Lineage> lineage(
      PgBackRest pgBackRest, Stanza.Database database, RestoreRules.Timelines timelines) {
    var archive = archive(pgBackRest, List.of(database));
    for (var timeline = timelines.last(); timeline >= timelines.first(); timeline--) {
      var lineage = archive.lineage(timeline);
      if (!lineage.history().ancestors().isEmpty() || timeline == 1) {
        return Optional.of(lineage);
      }
    }
    return Optional.empty();
  }

  private static StepFailure noBackup(Stanza stanza, RestoreTarget target) {
    return new StepFailure(BackupRules.noneReaches(stanza, target));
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
