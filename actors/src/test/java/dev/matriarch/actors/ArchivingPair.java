package dev.matriarch.actors;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/** A primary and its standby, with segments of 1 MB, that share an archive on a small disk. */
final class ArchivingPair implements AutoCloseable {
  /** Refuses to overwrite, and leaves no incomplete file. */
  static final String SHELL = "shell";

  /** The same, with a {@code restore_command}. */
  static final String READABLE_SHELL = "readable shell";

  /** A command that refuses to overwrite, followed by pgBackRest. */
  static final String BOTH = "both";

  private final ActorTestKit kit = TestSystem.create();
  private final TestAgent.Hub hub = new TestAgent.Hub(kit);
  private final Path shared = TestPlace.directory("matriarch-actors");
  private final TestMount disk = TestMount.at(shared.resolve("archive"), 64);
  private final Path programs;
  private final String command;
  private final String identifier;
  final TestAgent old;
  final TestAgent next;

  /**
   * @param kind of the archive: one of the constants, or a version of pgBackRest
   */
  ArchivingPair(String kind) throws Exception {
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    var version = kind.equals(BOTH) ? "2.45" : kind;
    programs = TestPrograms.forPgBackRest(version);
    var pgBackRest =
        kind.endsWith(SHELL)
            ? Optional.<String>empty()
            : Optional.of(
                "%s --stanza=main --repo1-path=%s --pg1-path=$PWD --log-level-file=off"
                    .formatted(program(version), disk.path()));
    command =
        pgBackRest
            .map(it -> "%s --process-max=2 %s archive-push %%p".formatted(it, Spool.PUSH.options()))
            .map(it ->
                kind.equals(BOTH)
                    ? "test ! -e %1$s/down -a ! -f %1$s/copy.%%f && cp %%p %1$s/copy.%%f && %2$s"
                        .formatted(shared, it)
                    : it)
            .orElse(
                "test ! -f %1$s/%%f && cp %%p %1$s/new && mv %1$s/new %1$s/%%f"
                    .formatted(disk.path()));
    var parameters =
        ", archive_mode: 'on', archive_command: '%s%s'"
                .formatted(
                    pgBackRest.isPresent()
                        ? ""
                        : "test ! -e %1$s/down -a ! -e %1$s/%%f.no && ".formatted(shared),
                    command)
            + (kind.equals(READABLE_SHELL)
                ? ", restore_command: 'cp %s/%%f %%p'".formatted(disk.path())
                : "");
    old = agent("a", parameters);
    old.leads(old.record(1, old.host.name(), 1, Optional.empty()));
    identifier = old.systemIdentifier();
    var first = old.record(1, old.host.name(), 1, Optional.of(identifier));
    old.leads(first);
    old.isReady();
    if (pgBackRest.isPresent()) {
      shell(
          old.host,
          "PGHOST=127.0.0.1 PGPASSFILE=%s %s --lock-path=%s/lock --pg1-port=%d stanza-create"
              .formatted(
                  old.host.settings().pgpass(),
                  pgBackRest.get(),
                  shared,
                  old.host.endpoint().port()));
    }
    next = agent("b", parameters);
    next.hears(new LeaseView.Theirs(old.host.name(), first));
    next.streams();
    old.host.execute("CREATE TABLE t (n float)");
    awaitArchiver(old.host, fillSegment(old.host));
    Files.createFile(shared.resolve("down"));
  }

  /** Fails while the archive is down, so that the command needs nothing but pgBackRest. */
  private Path program(String version) throws IOException {
    var script =
        "#!/bin/sh\ntest -n \"$EVEN_IF_DOWN\" -o ! -e %s/down && exec %s \"$@\"\n"
            .formatted(shared, TestPrograms.unpacked("pgbackrest", version));
    return Files.setPosixFilePermissions(
        Files.writeString(shared.resolve("pgbackrest"), script),
        PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private TestAgent agent(String name, String parameters) throws IOException {
    var root = TestPlace.directory("matriarch-actors");
    return new TestAgent(
        kit, new TestHost(name, root, parameters, "initdb: [{wal-segsize: 1}]", "", programs), hub);
  }

  /** Returns the name of the segment, which no compression brings below 32 kB. */
  static String fillSegment(TestHost primary) throws Exception {
    primary.execute("INSERT INTO t SELECT random() FROM generate_series(1, 5000)");
    return primary.query("SELECT pg_walfile_name(pg_switch_wal())");
  }

  /** Returns the segment with the last commit, once the standby has it and knows the backlog. */
  String killPrimary(Optional<String> firstOfBacklog) throws Exception {
    old.host.execute("INSERT INTO t VALUES (1)");
    var end = old.host.query("SELECT pg_current_wal_lsn()");
    var last = old.host.query("SELECT pg_walfile_name('%s')".formatted(end));
    var hasAll = "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end);
    TestHost.eventually("the standby has all WAL", () -> next.host.answers(hasAll, "t"));
    TestHost.eventually(
        "the standby knows the backlog",
        () ->
            Optional.ofNullable(next.view().members().get(old.host.name()))
                .flatMap(MemberStatus::archiveBacklog)
                .filter(it -> it.firstSegment().equals(firstOfBacklog.orElse(last)))
                .isPresent());
    kit.stop(old.supervisor);
    old.host.postgres.stop(true);
    return last;
  }

  void promote(int timeline) throws Exception {
    repairArchive();
    next.leads(next.record(2, next.host.name(), timeline, Optional.of(identifier)));
    next.isReady();
  }

  void repairArchive() throws IOException {
    Files.delete(shared.resolve("down"));
  }

  /** Puts the old primary's segment into the archive under this name, as another server would. */
  void archiveCopy(String segment, String name, boolean differs) throws IOException {
    var copy = Files.copy(wal(old.host, segment), shared.resolve(name));
    Files.setOwner(copy, Files.getOwner(old.host.dataDir()));
    if (differs) {
      try (var file = new RandomAccessFile(copy.toFile(), "rw")) {
        file.seek(file.length() - 1);
        file.write(1);
      }
    }
    shell(
        old.host,
        command
            .replace(shared + "/down", shared + "/never")
            .replace(shared + "/pgbackrest", "EVEN_IF_DOWN=1 " + shared + "/pgbackrest")
            .replace(Spool.PUSH.options(), "")
            .replace("%p", copy.toString())
            .replace("%f", name));
  }

  /** The archive refuses this file until the returned one is deleted. */
  Path refuse(String file) throws IOException {
    return Files.createFile(shared.resolve(file + ".no"));
  }

  /** Leaves room for a history file, but not for a segment. */
  void fillArchive() throws IOException {
    var room = Files.getFileStore(disk.path()).getUsableSpace();
    Files.write(disk.path().resolve("ballast"), new byte[(int) room - (16 << 10)]);
  }

  void makeRoom() throws IOException {
    Files.delete(disk.path().resolve("ballast"));
  }

  boolean isArchived(String file) {
    return !TestInstance.run(
            Optional.empty(),
            "find",
            disk.path().toString(),
            "-ignore_readdir_race",
            "-regex",
            ".*/%s\\(-[0-9a-f]*.gz\\)?".formatted(file))
        .isBlank();
  }

  void awaitArchived(String file) throws Exception {
    TestHost.eventually(file + " is archived", () -> isArchived(file));
  }

  /** Waits until the archiver is past the segment. */
  static void awaitArchiver(TestHost primary, String segment) throws Exception {
    TestHost.eventually(
        "the archiver is past " + segment,
        () -> {
          ArchiveCommands.wakeArchiver(primary.dataDir());
          return Files.exists(wal(primary, "archive_status/" + segment + ".done"));
        });
  }

  static Path wal(TestHost host, String name) {
    return host.dataDir().resolve("pg_wal").resolve(name);
  }

  Optional<String> gap(TestHost host) throws IOException {
    return host.postgres.archiveGap().problem();
  }

  private static void shell(TestHost host, String line) throws IOException {
    var owner = Optional.of(Files.getOwner(host.dataDir()).getName());
    TestInstance.run(owner, "sh", "-c", "cd %s && %s".formatted(host.dataDir(), line));
  }

  @Override
  public void close() throws IOException {
    kit.shutdownTestKit();
    for (var host : new TestHost[] {old.host, next.host}) {
      host.postgres.stop(true);
      new WalTransfers(host.dataDir()).end(Spool.values());
      host.close();
    }
    disk.close();
  }
}
