package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.fence.FenceRehearsal;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ServerLog;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.sync.SyncMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Does on a running standby all that a fence and a promotion need, and changes nothing. It blocks;
 * an interrupt ends it early, and the result means nothing then.
 *
 * @param fences returns the fence that a failover would use
 * @param standbys the other standbys: in a failover this one may fetch WAL from any, or follow it
 */
public record FailoverRehearsal(
    PostgresHost host,
    Function<Tools, StandbyFence> fences,
    DynamicSettings dynamic,
    Map<NodeId, Endpoint> standbys) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

  /** Base backups and pg_rewind skip files with this prefix. */
  private static final String SCRATCH_FILE = AtomicWriter.UNFINISHED + "rehearsal";

  /**
   * The SQLSTATEs of a login that is refused: authentication, privilege, no free WAL sender, and
   * failures of TLS or other demands that cannot be met.
   */
  private static final Pattern REFUSED = Pattern.compile("28...|42501|53300|08004");

  public Rehearsal run() {
    var both = directories();
    if (both.isPresent()) {
      return new Rehearsal(true, both, both);
    }
    return new Rehearsal(true, fence(), promotion(), replication());
  }

  private Optional<String> directories() {
    return writable(host.dataDir())
        .or(() -> writable(host.resources().guardian().controlDir()))
        .or(() -> writable(host.agentDir()));
  }

  /** In place first, then by a restart, which is the fallback of every fence. */
  private Optional<String> fence() {
    return switch (host.resources().tools().find()) {
      case PostgresInstallation.Search.Missing(var reason) -> Optional.of(reason);
      case PostgresInstallation.Search.Found(var tools) ->
          sessions(tools)
              .or(this::configuration)
              .or(() ->
                  failure(host.fencedStart(tools, dynamic).readConfiguration())
                      .map(ServerLog::redacted))
              .or(() ->
                  new StartCheck(host)
                      .ofRestart(dynamic)
                      .map(ServerLog::redacted)
                      .map("PostgreSQL would not start again: "::concat))
              .or(() -> host.resources().guardian().rehearse());
    };
  }

  private Optional<String> sessions(Tools tools) {
    try {
      return new FenceRehearsal(fences.apply(tools)).run();
    } catch (SQLException e) {
      return Optional.of(refused(e));
    }
  }

  private Optional<String> configuration() {
    var main = ConfLocation.of(host.settings()).main();
    return Optional.of(DurableFiles.parentOf(main))
        .filter(it -> !it.equals(host.dataDir()))
        .flatMap(this::writable)
        .or(() -> replaceable(main))
        .or(() -> readable(host.dataDir().resolve("postgresql.auto.conf")));
  }

  private Optional<String> promotion() {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, TIMEOUT)) {
      return Promote.rehearse(connection)
          .or(() -> writable(host.dataDir().resolve("pg_wal")))
          .or(this::synchronousNames)
          .or(() -> new StartCheck(host).ofPrimaryHba(dynamic).map(ServerLog::redacted))
          .or(this::prePromote);
    } catch (SQLException e) {
      return Optional.of(refused(e));
    }
  }

  /** In synchronous mode, a promotion begins by writing {@code synchronous_standby_names}. */
  private Optional<String> synchronousNames() {
    return dynamic.synchronous().mode() == SyncMode.OFF ? Optional.empty() : configuration();
  }

  /** PostgreSQL takes the password for these logins from a file. */
  private Optional<String> replication() {
    if (PgPass.restore(host.settings()) instanceof Outcome.Failed(var reason)) {
      return Optional.of(reason);
    }
    return standbys.entrySet().stream()
        .flatMap(it -> replication(it.getKey(), it.getValue()).stream())
        .findFirst();
  }

  /** A standby that does not answer is stopping or unreachable, and is reported as such. */
  private Optional<String> replication(NodeId node, Endpoint standby) {
    var server = PgConnection.to(standby, EffectiveLogins.of(host.agent(), dynamic).replication());
    try (var connection = server.openReplication(PgConnection.SHORT_JOB, PEER_TIMEOUT)) {
      var _ = ReplicationProtocol.identifySystem(connection);
      return Optional.empty();
    } catch (SQLException e) {
      return Optional.ofNullable(e.getSQLState())
          .filter(REFUSED.asMatchPredicate())
          .map(_ -> "%s refuses its replication login: %s".formatted(node, e.getMessage()));
    }
  }

  /** The script is only looked up: running it could move an address or fence another host. */
  private Optional<String> prePromote() {
    return Script.of(host.agent(), dynamic, ScriptSettings::prePromote)
        .flatMap(script -> {
          var program = script.words().getFirst();
          var test = "p=$(command -v -- \"$1\") && test -f \"$p\" && test -x \"$p\"";
          var lookUp = PgCommand.of(script.osUser(), List.of("sh", "-c", test, "sh", program));
          return failure(lookUp.runToSuccess(TIMEOUT))
              .map(
                  _ -> "the pre_promote script %s is missing or not executable".formatted(program));
        });
  }

  private Optional<String> writable(Path directory) {
    if (Thread.currentThread().isInterrupted()) {
      return Optional.of("cancelled"); // an operation may be replacing the directory
    }
    var file = directory.resolve(SCRATCH_FILE);
    try {
      Files.deleteIfExists(file);
      var _ = OwnedFile.replace(file, new byte[] {'\n'}, host.dataDir());
      Files.delete(file);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("could not write a file in %s: %s".formatted(directory, e));
    }
  }

  /** An immutable file, or one on a read-only mount, cannot be replaced by a rename either. */
  private static Optional<String> replaceable(Path file) {
    return readable(file)
        .or(() ->
            Optional.of("%s is not writable".formatted(file))
                .filter(_ -> Files.exists(file) && !Files.isWritable(file)));
  }

  private static Optional<String> readable(Path file) {
    return Optional.of("%s is not readable".formatted(file))
        .filter(_ -> Files.exists(file) && !Files.isReadable(file));
  }

  private static String refused(SQLException e) {
    return "a login or query on the local PostgreSQL failed: " + e.getMessage();
  }

  private static Optional<String> failure(Outcome outcome) {
    return outcome instanceof Outcome.Failed(var reason) ? Optional.of(reason) : Optional.empty();
  }
}
