package dev.matriarch.backup.recovery;

import dev.matriarch.backup.replay.CopyServer;
import dev.matriarch.backup.replay.CopySettings;
import dev.matriarch.backup.replay.Replay;
import dev.matriarch.backup.repository.BackupRestore;
import dev.matriarch.backup.repository.Meter;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.ClusterBootstrap;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.RestoredFiles;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.postgres.data.SuperuserReset;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.replacement.DiskReserve;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the data of a new cluster from a repository, to which it writes nothing. It blocks. */
public record BackupBootstrap(PostgresHost host, BootstrapMethod.FromBackup source) {
  private static final Logger LOG = LoggerFactory.getLogger(BackupBootstrap.class);

  private static final Duration LOG_EVERY = Duration.ofSeconds(30);

  private static final String REMEDY =
      "To accept the loss, set bootstrap.from_backup.stop_at_hole to true.";

  /** Without its slot name, dropping a subscription leaves the original's slot alone. */
  private static final String DETACH_SUBSCRIPTIONS =
      "UPDATE pg_catalog.pg_subscription SET subenabled = false, subslotname = NULL;";

  public Outcome run(DynamicSettings dynamic) {
    return attempt(() -> {
      if (source.isCopy()
          && dynamic.backup().filter(it -> it.stanza().equals(source.stanza())).isPresent()) {
        throw new StepFailure(
            "a copy must not archive into stanza %s. Change backup.stanza."
                .formatted(source.stanza()));
      }

      var plan = plan(source.request());
      var tools =
          switch (host.resources().tools().find(Optional.of(plan.major()))) {
            case PostgresInstallation.Search.Found(var found) -> found;
            case PostgresInstallation.Search.Missing(var reason) ->
                throw new StepFailure(
                    "the backup is of PostgreSQL %d: %s".formatted(plan.major(), reason));
          };
      try {
        return new ClusterBootstrap(host)
            .restore("from_backup", () -> attempt(() -> restore(plan, tools, dynamic)));
      } finally {
        host.resources().bootstrapActivity().set(Optional.empty());
      }
    });
  }

  private static Outcome attempt(ClusterBootstrap.Attempt work) {
    try {
      return work.run();
    } catch (StepFailure | PgBackRest.Failure e) {
      return new Outcome.Failed(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      return new Outcome.Failed(e.toString());
    }
  }

  private RecoveryPlan plan(RecoveryRequest request) {
    var plan = RecoveryPlan.read(pgBackRest(), request, REMEDY);
    if (source.lastWrite().filter(plan.lastWrite()::isAfter).isPresent()) {
      throw new StepFailure(
          "a cluster wrote to stanza %s at %s, after this member's folder was made. If it is running, this one must not start. Otherwise run `matriarch init --from-backup` again."
              .formatted(source.stanza(), plan.lastWrite()));
    }
    return plan;
  }

  private PgBackRest pgBackRest() {
    return new PgBackRest(
        host, source.stanza(), SelectedRepository.environment(source.repository(), ""));
  }

  private Outcome restore(
      RecoveryPlan plan, PostgresInstallation.Tools tools, DynamicSettings dynamic)
      throws IOException {
    var data = host.dataDir();
    StepFailure.ifAny(host.walLocation().obstacle().stream().toList());
    var links =
        host.walLocation().requireNext().map(it -> Map.of(WalLocation.LINK, it)).orElse(Map.of());
    if (NewDataDir.prepare(data, tools.user().switchTo())
        instanceof NewDataDir.Preparation.Refused(var reason)) {
      return new Outcome.Failed(reason);
    }
    if (plan.manifest().tablespaces().isEmpty()) {
      StepFailure.ifAny(
          DiskReserve.shortages("the restore", Map.of(data, plan.route().backup().bytes())).stream()
              .map(it -> "%s Earlier attempts are kept as %s.*".formatted(it, data))
              .toList());
    }

    LOG.info(
        "restoring backup {} of stanza {}, to follow timeline {}",
        plan.label(),
        source.stanza(),
        plan.route().timeline());
    var processes = Math.clamp(Runtime.getRuntime().availableProcessors(), 2, 16);
    var copying = progress();
    var restore =
        new BackupRestore(
            pgBackRest().with("process-max", Integer.toString(processes)),
            plan.route().backup(),
            Meter.showing(
                it -> copying.accept("copying backup %s: %s".formatted(plan.label(), it))));
    restore.into(data, links);
    var route = plan.route();
    var reached = replay(plan, route.target(), dynamic);
    while (reached.drop().isPresent()) {
      var drop = reached.drop().get();
      LOG.info("restoring backup {} again, to stop before the DROP at {}", plan.label(), drop);
      restore.over(data, links);
      reached = replay(plan, new RestoreTarget.Position(drop), dynamic);
    }

    var server = new SingleUser(tools.binaries(), tools.user(), data, host.agentDir());
    StepFailure.unless(new SuperuserReset(server, host.settings().superuser()).run());
    if (source.isCopy()) {
      StepFailure.unless(server.run(DETACH_SUBSCRIPTIONS));
    } else {
      // The original may have returned during the restore.
      var request = source.request();
      var _ =
          plan(
              new RecoveryRequest(
                  route.target(),
                  request.timeline(),
                  request.stopsAtHole(),
                  request.allowsDamage()));
    }
    var note =
        "Recovered from backup %s of stanza %s: %s"
                .formatted(plan.label(), source.stanza(), describe(reached, route))
            + plan.damage().map("; "::concat).orElse("");
    RecoveryNote.write(data, note);
    LOG.info("{}", note);
    return new Outcome.Done(note);
  }

  private Replay.Reached replay(RecoveryPlan plan, RestoreTarget target, DynamicSettings dynamic)
      throws IOException {
    var server = new CopyServer(host, host.dataDir(), plan.major(), false);
    new GenerationFile(host.dataDir()).delete();
    new RestoredFiles(host.dataDir(), source.isCopy()).detach();
    StepFailure.unless(new ClusterBootstrap(host).prepareRecovery(server.tools(), dynamic));
    var settings = new CopySettings(server, dynamic).recovery(source.stanza());
    server.prepare();

    var route = plan.route();
    var replay =
        new Replay(
            server, pgBackRest(), route.timeline(), target, Optional.of(route.wal()), REMEDY);
    var progress = progress();
    try {
      var reached = replay.run(settings, it -> progress.accept(it.text()), () -> {});
      LOG.info("the replay has ended at WAL position {}", reached.position());
      server.release();
      return reached;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StepFailure("canceled while PostgreSQL was recovering the backup");
    } catch (SQLException e) {
      throw new StepFailure(StepFailure.reason(e));
    } finally {
      stop(server);
    }
  }

  /** Also after an interrupt, because the directory is moved next. */
  private static void stop(CopyServer server) throws IOException {
    var isInterrupted = Thread.interrupted();
    try {
      server.stop(PgStop.Mode.IMMEDIATE);
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static String describe(Replay.Reached reached, RecoveryRules.Route route) {
    var wal = route.wal();
    var lost =
        wal.stopsAtHole() && !wal.mayContain(route.target())
            ? wal.hole()
            : Optional.<String>empty();
    return reached
            .lastCommit()
            .map("last commit at "::concat)
            .orElse(
                "no commit after the backup, which ended at "
                    + Instant.ofEpochSecond(route.backup().summary().finishedAt()))
        + lost.map("; the WAL from the missing %s on is lost"::formatted).orElse("");
  }

  /** Publishes what it gets, and logs it now and then. */
  private Consumer<String> progress() {
    var logAt = new AtomicLong(HostClock.now().toMillis());
    return text -> {
      host.resources().bootstrapActivity().set(Optional.of(text));
      var now = HostClock.now().toMillis();
      if (now >= logAt.get()) {
        logAt.set(now + LOG_EVERY.toMillis());
        LOG.info("{}", text);
      }
    };
  }
}
