package dev.matriarch.postgres.fence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.fence.StandbyFence.Limits;
import dev.matriarch.postgres.fence.StandbyFence.Result.Fenced;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.guardian.GuardianHome;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A server of the fixture that can be fenced. Close it before the fixture. */
public final class FencedNode implements AutoCloseable {
  /** Generous, so that a busy host does not change how a server is fenced. */
  static final Limits LIMITS =
      new Limits(Duration.ofSeconds(10), Duration.ofSeconds(2), PgFixture.PATIENCE);

  /** For tests that block replay, where waiting is useless. */
  static final Limits IMPATIENT =
      new Limits(Duration.ofMillis(200), Duration.ofMillis(500), PgFixture.PATIENCE);

  public final Node node;
  final StandbyFence fence;
  final GuardianHome home;
  private final List<Guardian> guardians = new ArrayList<>();

  FencedNode(Node node) throws IOException {
    this.node = node;
    // The data directory is a copy of a consistent one.
    node.mark().clear();
    home = new GuardianHome(TestInstance.GUARDIAN, node.controlDir(), node.dataDir());
    fence = newFence();
  }

  /** A fence without any state in memory, as after an agent restart. */
  StandbyFence newFence() {
    var target =
        new StandbyFence.Target(
            node.dataDir(),
            new PgConf(node.dataDir(), TestInstance.BINARIES.version()),
            node.numbers(),
            node.mark(),
            () -> PgConnection.local(node.settings()),
            () -> PgConnection.localReplication(node.settings()));
    return new StandbyFence(target, this::start, guardians::add);
  }

  PgStart start() {
    return new PgStart(home, TestInstance.BINARIES, OsUser.of(node.dataDir()), new TreeMap<>());
  }

  public Fenced fenced() {
    return fenced(fence.fence(LIMITS));
  }

  /** Fences a server that hangs or whose replay is blocked. */
  Fenced fencedWhileHeld() {
    assertThat(fence.prepare()).isTrue();
    return fenced(fence.fence(IMPATIENT));
  }

  static Fenced fenced(StandbyFence.Result result) {
    assertThat(result).isInstanceOf(Fenced.class);
    return (Fenced) result;
  }

  /** Lifts the fence and follows {@code upstream}, as an agent does. */
  public void release(Node upstream) throws Exception {
    assertThat(fence.redirect(conninfo(upstream).format()))
        .isInstanceOf(PgConf.Result.Written.class);
    PgFixture.assertDone(new PgReload(node.dataDir()).run());
  }

  Conninfo conninfo(Node upstream) {
    var passfile = node.home().resolve("pgpass");
    var entry =
        new PgPass.Entry(
            "*",
            "*",
            "*",
            PgFixture.REPLICATION.username(),
            PgFixture.REPLICATION.password().orElseThrow());
    PgFixture.assertDone(new PgPass(passfile).write(List.of(entry), node.dataDir()));
    return new Conninfo(
        upstream.endpoint(),
        PgFixture.REPLICATION.username(),
        node.name(),
        passfile,
        new TreeMap<>());
  }

  /** The end of the last record that it has replayed. */
  public Position position() throws SQLException {
    var identified =
        new ReplicationProtocol(PgConnection.to(node.endpoint(), PgFixture.REPLICATION))
            .identifySystem();
    return new Position(identified.position().timeline(), replayed());
  }

  /** Asserts that the server reaches this position and does not pass it. */
  void assertStays(Position position) throws Exception {
    PgFixture.eventually(() -> position().equals(position));
    remains(Duration.ofMillis(400), () -> position().equals(position));
  }

  public Lsn replayed() throws SQLException {
    return Lsn.parse(node.query("SELECT pg_last_wal_replay_lsn()"));
  }

  String startupWaitsFor() throws SQLException {
    return node.query(
        "SELECT coalesce(wait_event, '') FROM pg_stat_activity WHERE backend_type = 'startup'");
  }

  /** Whether its {@code restore_command} runs. */
  boolean asksItsArchive() throws SQLException {
    var startup = node.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
    return ProcessHandle.of(Long.parseLong(startup)).stream()
        .flatMap(ProcessHandle::children)
        .findAny()
        .isPresent();
  }

  /** Stops as an operator would, and starts without any agent. */
  void restart() {
    node.stop();
    node.start();
  }

  public static void remains(Duration duration, Callable<Boolean> condition) throws Exception {
    var until = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() < until) {
      assertThat(condition.call()).isTrue();
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
    }
  }

  @Override
  public void close() throws IOException {
    fence.close();
    node.kill();
    for (var guardian : guardians) {
      guardian.close();
      ProcessExit.watch(guardian.process())
          .orTimeout(PgFixture.PATIENCE.toSeconds(), TimeUnit.SECONDS)
          .join();
    }
  }
}
