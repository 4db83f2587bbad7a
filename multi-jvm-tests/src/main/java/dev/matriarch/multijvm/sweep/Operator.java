package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.ForeignData;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** What an operator does in one case: commands of the manual, and mistakes by hand. */
final class Operator implements AutoCloseable {
  /** The port of a server that is started by hand, so that no client finds it. */
  private static final String OTHER_PORT = "5433";

  private static final Duration RETRY = Duration.ofSeconds(2);

  private final TestCluster cluster;
  private final CaseLog log;
  private final List<Runnable> corrections = new ArrayList<>();
  private Optional<JvmNode> restoring = Optional.empty();
  private Optional<ChildProcess> cutover = Optional.empty();

  Operator(TestCluster cluster, CaseLog log) {
    this.cluster = cluster;
    this.log = log;
  }

  /** Starts a standalone server, and pins the members to its data, as {@code init --adopt} does. */
  void startServerToAdopt(JvmNode node) {
    ForeignData.make(node);
    // A killed server would leave its segments in /dev/shm.
    UncheckedFiles.append(
        node.dataDir().resolve("postgresql.conf"), "dynamic_shared_memory_type = mmap\n");
    ForeignData.start(node);
    var identifier = node.query("SELECT system_identifier FROM pg_control_system()").getFirst();
    for (var member : cluster.nodes()) {
      member.edit(
          "\nbootstrap:\n", "\nbootstrap:\n  system_identifier: '%s'\n".formatted(identifier));
    }
  }

  /**
   * Gives a dead member an empty host at another address, with the file that the command writes.
   */
  void replace(JvmNode lost, JvmNode origin) {
    UncheckedFiles.delete(lost.dataDir());
    UncheckedFiles.delete(lost.stateDir());
    cluster.move(lost);
    // The command requires a login.
    for (var member : cluster.others(lost)) {
      member.edit(
          "\nrestapi:\n", "\nrestapi:\n  authentication: {username: admin, password: trial}\n");
      member.hangUp();
    }
    var directory = cluster.directory("members");
    repeat(
        origin,
        "member replace %s %s --dir %s --force".formatted(lost, lost.place().host(), directory));
    var written = UncheckedFiles.read(directory.resolve(lost.name()).resolve("matriarch.yml"));
    lost.edit(_ -> written.replace(origin.folder().toString(), lost.folder().toString()));
  }

  /** The leader refuses until it has read the repository. */
  void reinitializeInPlace(JvmNode member, JvmNode host) {
    repeat(host, "reinit %s --delta --force".formatted(member));
  }

  void pause(JvmNode leader) {
    require(leader, "pause --wait");
  }

  /** Ends a pause in which the leader's host has died. */
  void forceFailover(JvmNode candidate) {
    // Until the lease has expired, the command would ask the dead leader for a switchover.
    Await.pause(CaseRun.LEASE.plusSeconds(1));
    require(candidate, "failover --candidate %s --force".formatted(candidate));
    require(candidate, "resume");
  }

  /** Restores all rows so far beside the leader's data. */
  void restore(JvmNode leader) {
    require(leader, "restore --to latest");
    restoring = Optional.of(leader);
  }

  /** Does not wait, because the command may lose its host. */
  void replaceData(JvmNode leader) {
    var output = cluster.logs().resolve("restore.log");
    UncheckedFiles.write(output, "");
    cutover = Optional.of(leader.terminal("restore", "--replace-data", "--force").start(output));
  }

  /** In a whole cluster, a restore must have either succeeded or failed for good. */
  void endRestore() {
    restoring.ifPresent(owner ->
        Await.until(
            "the end of the restore",
            Bounds.RECOVERY,
            () ->
                succeeds(owner, "restore --abort") || succeeds(owner, "restore --finish --force")));
  }

  /** Writes 4 MB of WAL on a standby that is started without {@code standby.signal}. */
  void runAsPrimary(JvmNode standby) {
    standby.stop(Bounds.STOP);
    UncheckedFiles.delete(standby.dataDir().resolve("standby.signal"));
    startServer(standby, standby.dataDir());
    asPostgres(
        standby,
        PostgresPrograms.usual().path("psql"),
        "--host=" + standby.folder(),
        "--port=" + OTHER_PORT,
        "--command=SET synchronous_commit = local;"
            + " CREATE TABLE stray AS SELECT repeat('x', 1000) FROM generate_series(1, 4000)");
    stopServer(standby, standby.dataDir());
    standby.start();
  }

  /** Starts a copy of a standby while that is down, so that the copy is the first to connect. */
  void startCopy(JvmNode standby) {
    var copy = standby.folder().resolve("copy");
    standby.stop(Bounds.STOP);
    asPostgres(standby, "cp", "-a", standby.dataDir().toString(), copy.toString());
    startServer(standby, copy);
    corrections.add(() -> {
      stopServer(standby, copy);
      UncheckedFiles.delete(copy);
    });
    standby.start();
    Await.until(
        "the start of " + standby, TestCluster.TIMEOUT, () -> standby.rest().get("/health").ok());
  }

  /** A firewall rule keeps other hosts from a member's PostgreSQL. */
  void closePort(JvmNode node) {
    log.note("closed the port of PostgreSQL on " + node);
    cluster.network().closePort(cluster.number(node), node.place().postgresPort());
    corrections.add(() -> cluster.network().openPorts(cluster.number(node)));
  }

  /** Stops a copy, and opens a port. */
  void undoMistakes() {
    corrections.forEach(Runnable::run);
    corrections.clear();
  }

  private void startServer(JvmNode host, Path data) {
    asPostgres(
        host,
        PostgresPrograms.usual().path("pg_ctl"),
        "--pgdata=" + data,
        "--log=" + host.folder().resolve("by-hand.log"),
        "--options=-p " + OTHER_PORT,
        "start");
  }

  private void stopServer(JvmNode host, Path data) {
    asPostgres(host, PostgresPrograms.usual().path("pg_ctl"), "--pgdata=" + data, "stop");
  }

  private void asPostgres(JvmNode host, String... command) {
    log.note("%s$ %s".formatted(host, String.join(" ", command)));
    cluster.asPostgres(command).inside(host.place().namespace()).require();
  }

  private void require(JvmNode host, String command) {
    log.note("%s# matriarch %s".formatted(host, command));
    var words = command.split(" ", -1);
    log.note(host.operate(words[0], Arrays.copyOfRange(words, 1, words.length)).strip());
  }

  private boolean succeeds(JvmNode host, String command) {
    try {
      require(host, command);
      return true;
    } catch (IllegalStateException refused) {
      log.note(String.valueOf(refused.getMessage()).strip());
      Await.pause(RETRY);
      return false;
    }
  }

  private void repeat(JvmNode host, String command) {
    Await.until("the success of " + command, TestCluster.TIMEOUT, () -> succeeds(host, command));
  }

  @Override
  public void close() {
    cutover.ifPresent(it -> {
      it.close();
      log.note("matriarch restore --replace-data: " + it.log().tail(20));
    });
  }
}
