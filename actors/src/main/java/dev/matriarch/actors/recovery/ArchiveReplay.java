package dev.matriarch.actors.recovery;

import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.actors.restore.ReplayedDrop;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.postgres.data.TargetRecovery;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Replays the archive on a restored backup, and verifies how far it got. */
final class ArchiveReplay {
  private static final Pattern COMMIT =
      Pattern.compile("last completed transaction was at log time (.*)");
  private static final String TIME = "recovery_target_time";

  private final PostgresInstallation.Tools tools;
  private final Path dataDir;
  private final BootstrapMethod.FromBackup source;
  private final RecoveryRules.Route route;
  private final ReplayedDrop drop = new ReplayedDrop();
  private volatile Optional<String> lastCommit = Optional.empty();
  private volatile boolean hasReadAll;
  private volatile boolean hasMissedTarget;

  ArchiveReplay(
      PostgresInstallation.Tools tools,
      Path dataDir,
      BootstrapMethod.FromBackup source,
      RecoveryRules.Route route) {
    this.tools = tools;
    this.dataDir = dataDir;
    this.source = source;
    this.route = route;
  }

  /**
   * Leaves the server stopped on a new timeline, and describes the point reached.
   *
   * @throws StepFailure if that is not the requested one
   */
  String run() {
    var parameters = parameters();
    var outcome = replay(parameters);
    if (hasMissedTarget) {
      // PostgreSQL recognizes a target only by a later commit. Without one, the end is the target.
      requireEnd();
      parameters.remove(TIME);
      outcome = replay(parameters);
    }
    StepFailure.unless(outcome);

    if (parameters.containsKey(TIME)) {
      return reached();
    }
    requireEnd();
    if (lastCommit
        .flatMap(ScheduledTime::instant)
        .filter(it -> !source.request().target().isAfter(it.minusNanos(1)))
        .isPresent()) {
      throw new StepFailure("the original archived commits after the target during the recovery");
    }
    return reached()
        + route.hole().map("; the WAL from the missing %s on is lost"::formatted).orElse("");
  }

  /** After {@link #run}: the first record of a DROP that it has replayed past a target time. */
  Optional<Lsn> replayedDrop(SingleUser server) {
    if (!(source.request().target() instanceof RestoreTarget.At)) {
      return Optional.empty();
    }
    return switch (server.run(ReplayedDrop.IS_SUSPECTED)) {
      case Outcome.Done(var output) when output.contains("suspected = \"true\"") ->
          drop.find(tools, dataDir, source.stanza(), environment());
      case Outcome.Done _ -> Optional.empty();
      case Outcome.Failed(var reason) ->
          throw new StepFailure("could not check the recovered databases: " + reason);
    };
  }

  /** As {@link #run}, on a new copy of the backup. */
  String runUntil(Lsn record) {
    var parameters = parameters();
    parameters.remove(TIME);
    parameters.putAll(ReplayedDrop.stoppingBefore(record));
    StepFailure.unless(replay(parameters));
    return reached();
  }

  private String reached() {
    return lastCommit
        .map("last commit at "::concat)
        .orElse(
            "no commit after the backup, which ended at "
                + Instant.ofEpochSecond(route.backup().summary().finishedAt()));
  }

  private Map<String, String> environment() {
    return SelectedRepository.environment(source.repository(), "");
  }

  private void requireEnd() {
    if (!source.request().stopsAtHole() && (!hasReadAll || route.hole().isPresent())) {
      throw new StepFailure(
          "the recovery ended early, because %s. Its last commit: %s. To accept that, set bootstrap.from_backup.stop_at_hole to true"
              .formatted(
                  hasReadAll
                      ? route.hole().orElseThrow() + " is missing"
                      : "the WAL before %s is damaged".formatted(route.lastSegment()),
                  lastCommit.orElse("none")));
    }
  }

  private Outcome replay(SortedMap<String, String> parameters) {
    return new TargetRecovery(tools.binaries(), tools.user(), dataDir, parameters)
        .run(environment(), this::observe);
  }

  private void observe(String line) {
    drop.observe(line);
    COMMIT.matcher(line).results().forEach(it -> lastCommit = Optional.of(it.group(1)));
    if (line.contains("restored log file \"" + route.lastSegment())) {
      hasReadAll = true;
    }
    if (line.contains("recovery ended before configured recovery target")) {
      hasMissedTarget = true;
    }
  }

  private SortedMap<String, String> parameters() {
    var parameters =
        new TreeMap<>(
            Map.of(
                "lc_messages", "C",
                "log_min_messages", "warning",
                "timezone", "UTC"));
    // The archive need not have the history file of the backup's own timeline.
    var staysOnTimeline = WalName.timeline(route.backup().firstSegment()) == route.timeline();
    parameters.put(
        "recovery_target_timeline",
        staysOnTimeline ? "current" : Integer.toString(route.timeline()));
    if (source.request().target() instanceof RestoreTarget.At at) {
      parameters.put(TIME, at.text());
    }

    // Only status 1 means that the file is missing, and may end the recovery.
    parameters.put(
        PgConf.RESTORE_COMMAND,
        "pgbackrest --stanza=%s --pg1-path=\"$PWD\" --log-level-console=warn --no-archive-async archive-get %%f \"%%p\" || exit $(($? == 1 ? 1 : 126))"
            .formatted(source.stanza()));
    return parameters;
  }
}
