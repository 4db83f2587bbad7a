package dev.matriarch.postgres.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.HostResources;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.data.BaseBackup;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * A primary and a potential synchronous standby, without actors. The standby's name needs quoting.
 */
public final class SyncScene implements AutoCloseable {
  public static final Incarnation A = new Incarnation(new NodeId("a"), 1);
  public static final Incarnation B = new Incarnation(new NodeId("Bob's \"other\", b"), 0xBL);
  public static final SyncSet BOTH = new SyncSet(Set.of(A, B), 2);
  public static final StandbyNames FOR_B =
      new StandbyNames(false, 1, List.of(IncarnationName.format(B)));

  private static final Duration LEASE = Duration.ofMinutes(10);
  private static final String CLIENT = "PostgreSQL JDBC Driver";

  public final TestHost primary;
  public final TestHost standby;
  private final List<Long> frozen = new ArrayList<>();

  public SyncScene() throws Exception {
    primary = new TestHost("a");
    standby = new TestHost("b");
    done(primary.postgres.initialise(primary.dynamic(), SyncScene::deadline, _ -> {}));
    primary.execute("CREATE TABLE t (x int)");
    primary.execute("SELECT pg_create_physical_replication_slot('b', true)");
    done(
        standby.postgres.withTools(tools ->
            new BaseBackup(
                    tools.binaries().directory(),
                    TestPrograms.TRAITS,
                    tools.user().switchTo(),
                    standby.dataDir(),
                    standby.postgres.agentDir(),
                    standby.postgres.resources().mark(),
                    new TreeMap<>())
                .from(
                    new BaseBackup.Source(
                        primary.endpoint(),
                        primary.settings().replication(),
                        "copy",
                        Optional.of("b")),
                    new SourceWatch(
                        "copy of a", primary.endpoint(), _ -> Optional.empty(), _ -> {}))));
    startStandby();
  }

  public static long deadline() {
    return HostClock.bootMillis() + LEASE.toMillis();
  }

  public static void done(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
  }

  /** The host as after an agent restart, with only the state on disk. */
  public static PostgresHost agent(TestHost host) {
    var site = host.postgres.resources();
    var hand = new SyncSettingWriter(host::settings, site.tools(), site.guardian().controlDir());
    return new PostgresHost(
        () -> host.agent,
        new HostResources(
            site.guardian(),
            site.mark(),
            site.numbers(),
            site.tools(),
            hand,
            site.members(),
            site.slotFiles(),
            site.generation(),
            site.feed(),
            site.revision(),
            site.isStandbyLeader(),
            site.repositoryWasRead(),
            site.restoredCopy(),
            site.bootstrapActivity(),
            site.restoreTests(),
            site.collations()));
  }

  /** Resets to asynchronous replication with a streaming standby, and records that on disk. */
  public void settle() throws Exception {
    thaw();
    awaitStreaming();
    assertThat(agent(primary).resources().syncSetting().apply(StandbyNames.NONE))
        .isInstanceOf(SyncSettingRollout.Result.InEffect.class);
    assertThat(shown()).isEmpty();
  }

  /** As if synchronous mode had never been asked for. */
  public void forgetSetting() throws IOException {
    Files.delete(note());
  }

  private Path note() {
    return primary
        .postgres
        .resources()
        .guardian()
        .controlDir()
        .resolve("synchronous-standby-names");
  }

  public void startStandby() throws Exception {
    var upstream = Optional.of(new Upstream(A.node(), primary.endpoint(), RestoreLimit.NONE, true));
    done(
        standby.postgres.withTools(tools ->
            standby.postgres.standby(
                tools, standby.dynamic(), upstream, IncarnationName.format(B), _ -> {})));
    awaitStreaming();
  }

  public void stopStandby() {
    done(standby.postgres.stop(false));
  }

  /** Restarts the primary through this agent, as a leader does. */
  public void restartPrimary(PostgresHost agent, StandbyNames names) {
    done(agent.stop(false));
    done(agent.startPrimary(primary.dynamic(), names, SyncScene::deadline, _ -> {}));
  }

  public void awaitStreaming() throws Exception {
    TestHost.eventually(
        "the standby streams",
        () ->
            primary.answers(
                "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", "1"));
  }

  public String shown() throws SQLException {
    return shown(primary);
  }

  public static String shown(TestHost host) throws SQLException {
    return host.query("SHOW synchronous_standby_names");
  }

  /** The position that the standby has reported as flushed. */
  public Lsn confirmed() throws SQLException {
    return Lsn.parse(primary.query("SELECT flush_lsn FROM pg_stat_replication"));
  }

  /** A commit, which completes once PostgreSQL has acknowledged it. */
  public CompletableFuture<Void> write() {
    return CompletableFuture.runAsync(
        () -> {
          try {
            primary.execute("INSERT INTO t VALUES (1)");
          } catch (SQLException e) {
            throw new IllegalStateException(e);
          }
        },
        Thread::startVirtualThread);
  }

  public void awaitHeld() throws Exception {
    TestHost.eventually(
        "a client waits",
        () ->
            primary.answers(
                "SELECT count(*) FROM pg_stat_activity"
                    + " WHERE wait_event IN ('SyncRep', 'Extension', 'CommitGuard')"
                    + " AND application_name = '%s'".formatted(CLIENT),
                "1"));
  }

  public void freezeCheckpointer() throws Exception {
    freeze(primary.process("checkpointer"));
  }

  /** The frozen walsender keeps the value that it read last. */
  public void freezeSender() throws Exception {
    freeze(primary.process("walsender"));
  }

  /** The standby confirms nothing. */
  public void freezeReceiver() throws Exception {
    freeze(standby.process("walreceiver"));
  }

  private void freeze(long process) throws Exception {
    TestHost.signal("STOP", process);
    frozen.add(process);
  }

  /** Resumes the frozen processes that still exist. */
  public void thaw() throws Exception {
    for (var process : frozen) {
      if (ProcessHandle.of(process).isPresent()) {
        TestHost.signal("CONT", process);
      }
    }
    frozen.clear();
  }

  @Override
  public void close() throws IOException {
    primary.close();
    standby.close();
  }
}
