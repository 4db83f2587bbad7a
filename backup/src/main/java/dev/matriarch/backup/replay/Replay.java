package dev.matriarch.backup.replay;

import dev.matriarch.backup.repository.Meter;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.RestoreCommandSetting;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.replacement.DiskReserve;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Replays the archive on a prepared copy, promotes it at the target, and verifies how far it got. A
 * paused standby would still hold the lock of the DROP TABLE that the operator wants to undo.
 *
 * @param target not a restore point, but its position
 * @param wal what the plan has found; empty for a restore that an agent of 0.5.0 has begun
 * @param remedy what the operator does about a hole
 */
public record Replay(
    CopyServer server,
    PgBackRest pgBackRest,
    int timeline,
    RestoreTarget target,
    Optional<ExpectedWal> wal,
    String remedy) {
  private static final String TARGET_LSN = "recovery_target_lsn";

  /**
   * Where a replay has ended.
   *
   * @param position the start of the last record that was read
   * @param lastCommit its time, unless no commit was replayed
   * @param drop the first record of a {@link ReplayedDrop}. This copy is then useless, and a new
   *     one must be replayed up to there
   */
  public record Reached(Lsn position, Optional<String> lastCommit, Optional<Lsn> drop) {}

  /**
   * Blocks until the server is stopped again. It continues the replay of an earlier agent, and an
   * interrupt leaves the server running.
   *
   * @param settings those of {@link CopySettings#recovery}
   * @param whilePromoted can connect to the socket in the copy's directory
   * @throws StepFailure if the target is not reached
   */
  public Reached run(
      SortedMap<String, String> settings,
      Consumer<ReplayProgress> progress,
      DiskReserve.Work whilePromoted)
      throws IOException, SQLException, InterruptedException {
    var isPromoted = start(settings, targetSettings(), progress);
    var log = ReplayLog.read(server.log());
    if (!isPromoted && log.endsBeforeTarget() && log.end().isPresent()) {
      requireEnd(log);
      // WAL that was archived meanwhile can have commits after the target.
      isPromoted = start(settings, Map.of(TARGET_LSN, log.end().get().format()), progress);
      log = ReplayLog.read(server.log());
    }
    if (!isPromoted) {
      throw server.exited(log);
    }
    var isLatest = target instanceof RestoreTarget.Latest;
    if (isLatest && wal.isPresent()) {
      requireEnd(log);
    }
    whilePromoted.run();
    server.stop(PgStop.Mode.FAST);
    return new Reached(
        log.end().orElse(Lsn.ZERO),
        log.lastCommit(),
        isLatest ? Optional.empty() : new ReplayedDrop(server, pgBackRest, log).find());
  }

  private Map<String, String> targetSettings() {
    return switch (target) {
      case RestoreTarget.At _ -> Map.of("recovery_target_time", target.text());
      case RestoreTarget.Position _ ->
          Map.of(TARGET_LSN, target.text(), "recovery_target_inclusive", "off");
      case RestoreTarget.Latest _ -> Map.of();
      case RestoreTarget.Point _ ->
          throw new IllegalStateException("the plan has no position for " + target.text());
    };
  }

  private boolean start(
      SortedMap<String, String> settings,
      Map<String, String> stop,
      Consumer<ReplayProgress> progress)
      throws IOException, InterruptedException {
    var all = new TreeMap<>(settings);
    all.putAll(stop);
    if (wal.isPresent()) {
      // For a missing segment, PostgreSQL would take that of an earlier timeline, beyond its fork.
      server.write(
          CopyServer.FORKS,
          RestoreCommandSetting.limitScript(wal.get().forks(), wal.get().segmentBytes()));
      all.merge(
          PgConf.RESTORE_COMMAND,
          "sh %s %%f || exit 1; ".formatted(CopyServer.FORKS),
          (command, check) -> check + command);
    }
    // The archive need not have the history file of the backup's own timeline.
    var staysOnTimeline =
        ControlFile.read(server.directory())
            .filter(it -> it.newest().timeline() == timeline)
            .isPresent();
    all.put("recovery_target_timeline", staysOnTimeline ? "current" : Integer.toString(timeline));
    var meter = new Meter();
    return server.tryStart(
        all,
        pgBackRest.overrides(),
        segment -> {
          wal.ifPresent(it -> meter.accept((int) (it.fraction(segment) * 100)));
          progress.accept(new ReplayProgress(segment, wal.map(_ -> meter.text())));
        });
  }

  /** For a replay that has found no record after its target. */
  private void requireEnd(ReplayLog log) throws IOException {
    var shortfall =
        wal.isEmpty()
            ? Optional.of(
                new RecoveryRules.Refused(
                    "the WAL archive ends, or has a hole, before the target."))
            : wal.get().shortfall(target, log.requested());
    if (shortfall.isPresent()) {
      server.stop(PgStop.Mode.IMMEDIATE);
      throw new StepFailure(
          shortfall.get().text(remedy)
              + log.lastCommit()
                  .map(" The last commit that can be recovered was at %s."::formatted)
                  .orElse(""));
    }
  }
}
