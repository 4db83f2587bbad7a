package dev.matriarch.actors.recovery;

import dev.matriarch.actors.backup.BackupRestore;
import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.replacement.DiskReserve;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.ClusterBootstrap;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.RestoredFiles;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.postgres.data.SuperuserReset;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the data of a new cluster from a repository, to which it writes nothing. It blocks. */
public record BackupBootstrap(PostgresHost host, BootstrapMethod.FromBackup source) {
  private static final Logger LOG = LoggerFactory.getLogger(BackupBootstrap.class);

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

      var plan = plan();
      var tools =
          switch (host.resources().tools().find(Optional.of(plan.major()))) {
            case PostgresInstallation.Search.Found(var found) -> found;
            case PostgresInstallation.Search.Missing(var reason) ->
                throw new StepFailure(
                    "the backup is of PostgreSQL %d: %s".formatted(plan.major(), reason));
          };
      return new ClusterBootstrap(host)
          .restore("from_backup", () -> attempt(() -> restore(plan, tools, dynamic)));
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

  private RecoveryPlan plan() {
    var plan = RecoveryPlan.read(pgBackRest(), source.request());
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
    var restore =
        new BackupRestore(
            pgBackRest().with("process-max", Integer.toString(processes)),
            plan.route().backup(),
            progress(plan));
    restore.into(data, Map.of());
    prepare(tools, dynamic);
    var replay = new ArchiveReplay(tools, data, source, plan.route());
    var reached = replay.run();

    var server = new SingleUser(tools.binaries(), tools.user(), data, host.agentDir());
    var drop = replay.replayedDrop(server);
    if (drop.isPresent()) {
      LOG.info(
          "restoring backup {} again, to stop before the DROP at {}", plan.label(), drop.get());
      restore.over(data, Map.of());
      prepare(tools, dynamic);
      reached = replay.runUntil(drop.get());
    }
    StepFailure.unless(new SuperuserReset(server, host.settings().superuser()).run());
    if (source.isCopy()) {
      StepFailure.unless(server.run(DETACH_SUBSCRIPTIONS));
    } else {
      // The original may have returned during the restore.
      var _ = plan();
    }
    var note =
        "Recovered from backup %s of stanza %s: %s"
            .formatted(plan.label(), source.stanza(), reached);
    RecoveryNote.write(data, note);
    LOG.info("{}", note);
    return new Outcome.Done(note);
  }

  private static IntConsumer progress(RecoveryPlan plan) {
    var logged = new AtomicInteger();
    return percent -> {
      if (logged.getAndSet(percent / 10) != percent / 10) {
        LOG.info("restored {}% of backup {}", percent, plan.label());
      }
    };
  }

  private void prepare(PostgresInstallation.Tools tools, DynamicSettings dynamic)
      throws IOException {
    new GenerationFile(host.dataDir()).delete();
    new RestoredFiles(host.dataDir(), source.isCopy()).detach();
    StepFailure.unless(new ClusterBootstrap(host).prepareRecovery(tools, dynamic));
  }
}
