package dev.matriarch.actors;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/**
 * A primary whose archive has been down since its base backup, and a successor that was cloned too
 * late to have all of the backlog. Each row of the table {@code t} is in a segment of its own.
 */
final class FormerPrimary implements AutoCloseable {
  /** The command from PostgreSQL's manual, which refuses duplicates. */
  static final String SHELL = "shell";

  private static final String ROWS =
      "SELECT coalesce(array_agg(n ORDER BY n), '{}')::text AS rows FROM t";

  private final ActorTestKit kit = TestSystem.create();
  private final TestAgent.Hub hub = new TestAgent.Hub(kit);
  private final Path successorRoot = TestPlace.directory("matriarch-actors");
  private final Path shared = Files.createDirectory(successorRoot.resolve("shared"));
  private final Path archive = shared.resolve("archive");
  private final Path programs;
  private final String restoreCommand;
  private final Optional<String> identifier;
  private TestAgent agent;
  final TestHost host;
  final TestAgent successor;

  /** What only the primary has. */
  final List<String> lacking = new ArrayList<>();

  /**
   * @param kind {@link #SHELL}, or a version of pgBackRest
   * @param options of pgBackRest's {@code archive-push}
   */
  FormerPrimary(String kind, String options) throws Exception {
    for (var directory : List.of(successorRoot, shared, Files.createDirectory(archive))) {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    }
    programs = TestPrograms.forPgBackRest(kind);
    var pgBackRest =
        kind.equals(SHELL)
            ? Optional.<String>empty()
            : Optional.of(
                "%s --stanza=main --repo1-path=%s --pg1-path=$PWD --log-level-file=off"
                    .formatted(TestPrograms.unpacked("pgbackrest", kind), archive));
    restoreCommand =
        pgBackRest.map(it -> it + " archive-get %f %p").orElse("cp " + archive + "/%f %p");
    var command =
        pgBackRest
            .map(it -> "%s %s archive-push %%p".formatted(it, options))
            .orElse("test ! -f %1$s/%%f && cp $PWD/%%p %1$s/%%f".formatted(archive));
    var parameters =
        (", wal_keep_size: 0, archive_mode: 'on', archive_command: 'test ! -e %1$s/down"
                + " && { test ! -e ../hangs || { touch %1$s/hanging; sleep 600; }; } && %2$s'")
            .formatted(shared, command);
    host = host("a", TestPlace.directory("matriarch-actors"), parameters);
    agent = new TestAgent(kit, host, hub);
    agent.leads(agent.record(1, host.name(), 1, Optional.empty()));
    identifier = Optional.of(agent.systemIdentifier());
    var first = agent.record(1, host.name(), 1, identifier);
    agent.leads(first);
    agent.isReady();
    var login = "PGHOST=127.0.0.1 PGPASSFILE=" + host.settings().pgpass();
    var port = host.endpoint().port();
    if (pgBackRest.isPresent()) {
      shell(
          "%s %s --lock-path=%s/lock --pg1-port=%d stanza-create"
              .formatted(login, pgBackRest.get(), shared, port));
      wakeArchiver(host);
    }
    host.execute("CREATE TABLE t (n serial)");
    shell(
        "%s %s -U repl -p %d --checkpoint=fast --wal-method=none --no-sync -D %s/backup"
            .formatted(login, programs.resolve("pg_basebackup"), port, shared));
    Files.createFile(shared.resolve("down"));
    for (var n = 0; n < 3; n++) {
      lacking.add(write(host));
    }
    host.execute("CHECKPOINT");
    successor = new TestAgent(kit, host("b", successorRoot, parameters), hub);
    successor.hears(new LeaseView.Theirs(host.name(), first));
    successor.streams();
    write(host);
    awaitReplay(host, successor.host);
    TestHost.eventually(
        "the successor knows the backlog",
        () ->
            Optional.ofNullable(successor.view().members().get(host.name()))
                .flatMap(MemberStatus::archiveBacklog)
                .filter(it -> it.firstSegment().equals(lacking.getFirst()))
                .isPresent());
  }

  private TestHost host(String name, Path root, String parameters) throws IOException {
    return new TestHost(name, root, parameters, "initdb: [{wal-segsize: 1}]", "", programs);
  }

  /** Inserts a row, and returns its completed segment. */
  static String write(TestHost primary) throws Exception {
    primary.execute("INSERT INTO t DEFAULT VALUES");
    return primary.query("SELECT pg_walfile_name(pg_switch_wal())");
  }

  private static void awaitReplay(TestHost primary, TestHost standby) throws Exception {
    var end = primary.query("SELECT pg_current_wal_lsn()");
    var hasAll = "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end);
    TestHost.eventually("the standby has all WAL", () -> standby.answers(hasAll, "t"));
  }

  /** Returns a segment that the old primary has completed after the fork. */
  String failOver() throws Exception {
    kit.stop(agent.supervisor);
    promote();
    write(host);
    var abandoned = write(host);
    host.postgres.stop(true);
    return abandoned;
  }

  void switchOver() throws Exception {
    kit.stop(agent.supervisor);
    host.postgres.stop(false);
    promote();
  }

  private void promote() throws Exception {
    successor.leads(second());
    TestHost.eventually(
        "it is promoted", () -> successor.host.answers("SELECT pg_is_in_recovery()", "f"));
    successor.isReady();
  }

  private ClusterRecord second() {
    return successor.record(2, successor.host.name(), 2, identifier);
  }

  /** Starts a new agent for the former primary, and waits until it streams. */
  TestAgent rejoin() throws Exception {
    kit.stop(agent.supervisor);
    agent = new TestAgent(kit, host, hub);
    agent.hears(new LeaseView.Theirs(successor.host.name(), second()));
    agent.streams();
    return agent;
  }

  void stopAgent() {
    kit.stop(agent.supervisor);
    host.postgres.stop(true);
  }

  /** Makes the standby remove its old segments, and receive enough WAL to reuse them. */
  void outliveBacklog() throws Exception {
    TestHost.eventually(
        "a restartpoint has removed the backlog",
        () -> {
          write(successor.host);
          successor.host.execute("CHECKPOINT");
          awaitReplay(successor.host, host);
          host.execute("CHECKPOINT");
          return Files.notExists(host.dataDir().resolve("pg_wal").resolve(lacking.getLast()));
        });
    for (var n = 0; n < 8; n++) {
      write(successor.host);
    }
    awaitReplay(successor.host, host);
  }

  void repairArchive() throws IOException {
    Files.delete(shared.resolve("down"));
    wakeArchiver(successor.host);
  }

  private static void wakeArchiver(TestHost primary) {
    ArchiveCommands.wakeArchiver(primary.dataDir());
  }

  /** Waits until the former primary's command has begun to hang. */
  void hang() throws Exception {
    Files.createFile(host.root().resolve("hangs"));
    repairArchive();
    TestHost.eventually("the command hangs", () -> Files.exists(shared.resolve("hanging")));
    Files.delete(host.root().resolve("hangs"));
  }

  boolean isArchived(String file) {
    return !TestInstance.run(
            Optional.empty(),
            "find",
            archive.toString(),
            "-ignore_readdir_race",
            "-name",
            file + "*")
        .isBlank();
  }

  static Optional<Condition> condition(TestAgent agent, ConditionCode code) {
    return agent.view().self().conditions().orElse(List.of()).stream()
        .filter(it -> it.has(code))
        .findFirst();
  }

  /** Recovers the base backup as far as the archive reaches, and returns its rows. */
  String recover() throws Exception {
    var last = "pg_wal/archive_status/%s.ready".formatted(write(successor.host));
    TestHost.eventually(
        "the successor has archived its WAL",
        () -> Files.notExists(successor.host.dataDir().resolve(last)));
    var backup = shared.resolve("backup");
    Files.writeString(
        backup.resolve("postgresql.auto.conf"),
        "restore_command = '%s'\narchive_mode = off\nhot_standby = off\nport = %d\nhba_file = '%s'\n"
            .formatted(restoreCommand, FreePorts.next(), backup.resolve("pg_hba.conf")));
    var control = programs.resolve("pg_ctl").toString();
    shell(
        ("cd %s && touch recovery.signal && %s -D . -l log start >/dev/null"
                + " && while test -e recovery.signal -a -e postmaster.pid; do sleep 0.1; done"
                + " && %2$s -D . stop")
            .formatted(backup, control));
    return shell(
            "echo \"%s\" | %s --single -D %s postgres"
                .formatted(ROWS, TestPrograms.BINARIES.program("postgres"), backup))
        .replaceFirst("(?s).*rows = \"([^\"]*)\".*", "$1");
  }

  String committedRows() throws Exception {
    return successor.host.query(ROWS);
  }

  private String shell(String line) throws IOException {
    var owner = Optional.of(Files.getOwner(host.dataDir()).getName());
    return TestInstance.run(owner, "sh", "-c", "cd %s && %s".formatted(host.dataDir(), line));
  }

  @Override
  public void close() throws IOException {
    kit.shutdownTestKit();
    for (var each : List.of(host, successor.host)) {
      each.postgres.stop(true);
      new WalTransfers(each.dataDir()).end(Spool.values());
      each.close();
    }
  }
}
