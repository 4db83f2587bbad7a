package dev.matriarch.postgres;

import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.config.settings.BootstrapMethod.Recovery;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.RestoredRecoverySettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.BootstrapCommand;
import dev.matriarch.postgres.data.InitDb;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.postgres.data.SuperuserReset;
import dev.matriarch.postgres.data.TargetRecovery;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.ParameterTrial;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.sql.NewSubscriptions;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Bootstraps a new database cluster on this host, with initdb or from a backup. */
public record ClusterBootstrap(PostgresHost host) {
  private static final String UNFINISHED = "unfinished";
  private static final String FAILED = "failed";

  /** The limit on kept directories of failed attempts; each can be as large as the whole backup. */
  private static final int FAILED_MAX = 3;

  /** Fills the empty data directory, and recovers it. */
  public interface Attempt {
    Outcome run() throws IOException;
  }

  /**
   * Runs initdb, unless {@link #restore} has provided the data, and starts the first primary.
   *
   * @param deadline the end of the lease in milliseconds on the host's clock; read just before the
   *     start
   * @param watching receives the guardian as soon as PostgreSQL is starting
   */
  Outcome initialise(DynamicSettings dynamic, LongSupplier deadline, Consumer<Guardian> watching) {
    return host.withTools(tools -> {
      var restored = mark().isOf(RebuildMark.Work.RESTORED);
      var made = restored ? new Outcome.Done("restored") : empty(tools);
      if (made instanceof Outcome.Failed) {
        return made;
      }
      var started =
          host.start(
              tools, dynamic, new PgConf.ServerRole.Primary(), !restored, deadline, watching);
      if (started instanceof Outcome.Failed) {
        if (!restored) {
          discardIfNeverRun();
        }
        return started;
      }
      if (!restored && dynamic.synchronous().mode() != SyncMode.OFF) {
        expectSubscriptions();
      }
      host.agent()
          .scripts()
          .postBootstrap()
          .ifPresent(it -> new FirstScript(it, host.settings(), tools.user().switchTo()).run());
      return createRoles();
    });
  }

  /** Those that a script creates before the agent's first check must count as new too. */
  private void expectSubscriptions() {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, host.settings().pgCtlTimeout())) {
      NewSubscriptions.begin(connection);
    } catch (SQLException _) {
      // The first check repeats it, and reports a subscription that exists by then.
    }
  }

  /**
   * Deletes what initdb has just created, so that a wrong setting does not use up the attempts.
   * PostgreSQL writes postmaster.opts before it accepts a connection.
   */
  private void discardIfNeverRun() {
    var data = host.dataDir();
    try {
      if (Files.notExists(data.resolve("postmaster.opts"))
          && Files.notExists(data.resolve("postmaster.pid"))) {
        DurableFiles.deleteContent(data.resolve("pg_wal"));
        DurableFiles.deleteContent(data);
      }
    } catch (IOException _) {
      // The next attempt moves the rest aside.
    }
  }

  private Outcome empty(Tools tools) {
    var moved = new Remains(host.dataDir()).moveAside(FAILED);
    if (moved instanceof Outcome.Failed) {
      return moved;
    }
    try {
      var obstacle = tooManyFailures().or(host.walLocation()::obstacle);
      if (obstacle.isPresent()) {
        return new Outcome.Failed(obstacle.get());
      }
      var options = initdbOptions();
      mark().set(RebuildMark.Work.INITDB, host.dataDir());
      var made =
          new InitDb(
                  tools.binaries().directory(),
                  tools.user().switchTo(),
                  host.dataDir(),
                  host.agentDir(),
                  host.settings().superuser(),
                  options)
              .run(PostgresHost.LOCAL_WORK);
      if (made instanceof Outcome.Failed) {
        mark().clear();
      }
      return made;
    } catch (IOException e) {
      return new Outcome.Failed("could not initialize %s: %s".formatted(host.dataDir(), e));
    }
  }

  /** A {@code waldir} in {@code bootstrap.initdb} takes precedence. */
  private List<String> initdbOptions() throws IOException {
    var options = new ArrayList<>(host.agent().bootstrap().initdb());
    var prefix = PostgresSettings.WALDIR + "=";
    if (options.stream().noneMatch(it -> it.startsWith(prefix))) {
      host.walLocation().requireNext().ifPresent(it -> options.add(prefix + it));
    }
    return options;
  }

  /** Creates the replication and rewind roles, which completes the bootstrap. */
  Outcome createRoles() {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, host.settings().pgCtlTimeout())) {
      var ensured = Roles.ensure(connection, host.settings());
      if (ensured instanceof Outcome.Done) {
        mark().clear();
      }
      return ensured;
    } catch (SQLException e) {
      return new Outcome.Failed("could not create the roles: " + e.getMessage());
    } catch (IOException e) {
      return new Outcome.Failed("could not remove the rebuild marker file: " + e);
    }
  }

  /**
   * Runs the custom bootstrap method, and recovers its data up to the target. The data can then
   * start as primary on a new timeline. The directory of a failed attempt is moved aside.
   */
  Outcome restore(DynamicSettings dynamic) {
    return host.withTools(tools ->
        switch (host.agent().bootstrap().method()) {
          case BootstrapMethod.InitDb _, BootstrapMethod.FromBackup _ ->
              new Outcome.Failed("bootstrap.method has changed");
          case BootstrapMethod.Command method -> restore(tools, dynamic, method);
        });
  }

  private Outcome restore(Tools tools, DynamicSettings dynamic, BootstrapMethod.Command method) {
    return obstacle(tools, method)
        .<Outcome>map(Outcome.Failed::new)
        .orElseGet(() ->
            restore(
                method.name(),
                () -> {
                  var filled =
                      new BootstrapCommand(
                              method, tools.user(), host.agent().scope(), host.dataDir())
                          .run();
                  return filled instanceof Outcome.Done ? recover(tools, dynamic, method) : filled;
                }));
  }

  /**
   * Until the attempt has succeeded, the data directory counts as empty, also after a crash.
   *
   * @param method its key below {@code bootstrap}
   */
  public Outcome restore(String method, Attempt attempt) {
    try {
      var obstacle = tooManyFailures();
      if (obstacle.isPresent()) {
        return new Outcome.Failed(obstacle.get());
      }
      var moved = new Remains(host.dataDir()).moveAside(UNFINISHED);
      if (moved instanceof Outcome.Failed) {
        return moved;
      }
      mark().set(RebuildMark.Work.FOUNDING, host.dataDir());
      return switch (attempt.run()) {
        case Outcome.Done done -> {
          mark().set(RebuildMark.Work.RESTORED, host.dataDir());
          yield done;
        }
        case Outcome.Failed cancelled when Thread.currentThread().isInterrupted() -> cancelled;
        case Outcome.Failed(var reason) -> failed(method, reason);
      };
    } catch (IOException e) {
      return new Outcome.Failed("could not run %s for %s: %s".formatted(method, host.dataDir(), e));
    }
  }

  /** Finds predictable failures before a restore that may take hours. */
  private Optional<String> obstacle(Tools tools, BootstrapMethod.Command method) {
    var where = "bootstrap." + method.name();
    if (method.words().isEmpty()) {
      return Optional.of(where + ".command is not set, so the cluster cannot be bootstrapped");
    }
    if (method.recovery() instanceof Recovery.Configured(var parameters)) {
      var refused =
          new ParameterTrial(tools.binaries())
              .refused(new TreeMap<>(parameters)).stream().flatMap(List::stream).findFirst();
      if (refused.isPresent()) {
        return refused.map(
            it -> "%s.recovery_conf.%s: %s".formatted(where, it.name(), it.reason()));
      }
    }
    return Optional.empty();
  }

  private Optional<String> tooManyFailures() throws IOException {
    var failed = failedBefore();
    return Optional.of(failed)
        .filter(it -> it.size() >= FAILED_MAX)
        .map(it ->
            "%d attempts have failed, and another could fill the disk. Inspect and remove their directories: %s. The bootstrap then resumes automatically."
                .formatted(it.size(), it));
  }

  private List<Path> failedBefore() throws IOException {
    // If data_dir is a symbolic link, failed attempts are beside its target.
    var real = Files.exists(host.dataDir()) ? host.dataDir().toRealPath() : host.dataDir();
    var parent = real.toAbsolutePath().getParent();
    if (parent == null || !Files.isDirectory(parent)) {
      return List.of();
    }
    var name = real.getFileName() + ".";
    try (var entries = Files.list(parent)) {
      return entries
          .filter(it -> it.getFileName().toString().startsWith(name))
          .filter(it -> it.getFileName().toString().endsWith("." + FAILED))
          .sorted()
          .collect(Collectors.toList());
    }
  }

  private Outcome failed(String method, String reason) throws IOException {
    var moved = new Remains(host.dataDir()).moveAside(FAILED);
    if (moved instanceof Outcome.Done) {
      mark().clear();
    }
    return new Outcome.Failed(
        "bootstrap.%s: %s. %s. The agent retries automatically. If you correct the configuration file, restart the agent."
            .formatted(method, reason.replaceFirst("\\.$", ""), what(moved)));
  }

  private static String what(Outcome moved) {
    return switch (moved) {
      case Outcome.Done(var detail) -> detail;
      case Outcome.Failed(var reason) -> reason;
    };
  }

  /** Writes this member's configuration into restored data. */
  public Outcome prepareRecovery(Tools tools, DynamicSettings dynamic) throws IOException {
    var written = host.files().write(tools, dynamic, new PgConf.ServerRole.Primary(), true);
    if (written instanceof Outcome.Failed) {
      return written;
    }
    var conf = new PgConf(ConfLocation.of(host.settings()), tools.binaries().version());
    if (conf.unsetTargets() instanceof PgConf.Result.NotWritten(var reason)) {
      return new Outcome.Failed(reason);
    }
    IncarnationFile.remove(host.dataDir()); // that ID belongs to the backup's source
    return written;
  }

  private Outcome recover(Tools tools, DynamicSettings dynamic, BootstrapMethod.Command method)
      throws IOException {
    var recovery = recovery(tools, dynamic, method.recovery());
    if (prepareRecovery(tools, dynamic) instanceof Outcome.Failed failed) {
      return failed;
    }

    var recovered =
        new TargetRecovery(tools.binaries(), tools.user(), host.dataDir(), recovery).run();
    return recovered instanceof Outcome.Failed
        ? recovered
        : new SuperuserReset(
                new SingleUser(tools.binaries(), tools.user(), host.dataDir(), host.agentDir()),
                host.settings().superuser())
            .run();
  }

  private SortedMap<String, String> recovery(
      Tools tools, DynamicSettings dynamic, Recovery recovery) throws IOException {
    var parameters =
        switch (recovery) {
          case Recovery.Configured(var configured) -> {
            var all = new TreeMap<>(configured);
            var usual =
                host.parameters()
                    .of(tools, dynamic, new PgConf.ServerRole.Primary())
                    .getOrDefault(PgConf.RESTORE_COMMAND, "");
            all.putIfAbsent(PgConf.RESTORE_COMMAND, usual);
            yield all;
          }
          case Recovery.LeftByCommand() -> RestoredRecoverySettings.in(host.dataDir());
          case Recovery.WithoutArchive() -> new TreeMap<String, String>();
        };
    // PostgreSQL requires a restore_command. With this one, recovery ends with the WAL in the
    // backup.
    parameters.putIfAbsent(PgConf.RESTORE_COMMAND, "false");
    parameters.computeIfPresent(
        PgConf.RESTORE_COMMAND, (_, it) -> ArchiveCommands.withFatalStatus(it));
    parameters.putIfAbsent("recovery_target_timeline", "latest");
    return parameters;
  }

  private RebuildMark mark() {
    return host.resources().mark();
  }
}
