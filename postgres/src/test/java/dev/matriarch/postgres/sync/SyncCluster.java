package dev.matriarch.postgres.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncState;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A primary with the agent's configuration, and standbys that stream by name and slot. */
final class SyncCluster implements AutoCloseable {
  static final SyncSettingRollout.Timing TIMING =
      new SyncSettingRollout.Timing(
          Duration.ofSeconds(8), Duration.ofSeconds(3), Duration.ofSeconds(60));

  /** Short timeouts, for changes that are expected to fail. */
  static final SyncSettingRollout.Timing HASTY =
      new SyncSettingRollout.Timing(
          Duration.ofMillis(700), Duration.ofMillis(300), Duration.ofSeconds(1));

  final PgFixture fixture;
  final Node primary;
  private final List<Integer> frozen = new ArrayList<>();

  SyncCluster() throws Exception {
    fixture = new PgFixture();
    primary = fixture.primary("a");
    primary.configure("max_wal_senders = 20", "wal_receiver_status_interval = '1s'");
    var written = conf(primary).write(new TreeMap<>(), new PgConf.ServerRole.Primary());
    assertThat(written).isEqualTo(new PgConf.Result.Written(true));
    primary.stop();
    assertThat(agent(TIMING).beforeStart(StandbyNames.NONE)).isInstanceOf(Outcome.Done.class);
    primary.start();
    primary.execute("CREATE TABLE t (id bigserial PRIMARY KEY, note text)");
  }

  /** A standby with this incarnation's application name, and a slot named after its directory. */
  Node standby(String directory, Incarnation incarnation) throws Exception {
    primary.execute("SELECT pg_create_physical_replication_slot('%s', true)".formatted(directory));
    var node = fixture.copy(directory, primary);
    node.follow(primary);
    var name = IncarnationName.format(incarnation).replace("\\", "\\\\").replace("'", "\\'");
    var conninfo =
        "host=127.0.0.1 port=%d user=repl password='repl\\'secret' application_name='%s'"
            .formatted(primary.port(), name);
    node.configure(
        "primary_conninfo = " + ParameterText.quote(conninfo),
        "primary_slot_name = '%s'".formatted(directory));
    node.start();
    awaitStreaming(incarnation);
    return node;
  }

  void awaitStreaming(Incarnation incarnation) throws Exception {
    PgFixture.eventually(() ->
        primary.status().walSenders().stream()
            .anyMatch(it ->
                it.applicationName().equals(IncarnationName.format(incarnation))
                    && it.state().equals("streaming")));
  }

  static PgConf conf(Node node) {
    return new PgConf(node.dataDir(), TestInstance.BINARIES.version());
  }

  /** A rollout as after an agent restart, with only the state on disk. */
  SyncSettingRollout agent(SyncSettingRollout.Timing timing) {
    return agent(primary, timing);
  }

  static SyncSettingRollout agent(Node node, SyncSettingRollout.Timing timing) {
    return new SyncSettingRollout(
        new SyncSettingRollout.Target(
            () -> PgConnection.to(node.endpoint(), PgFixture.SUPERUSER),
            conf(node),
            new SyncSettingFile(node.controlDir())),
        timing);
  }

  static SyncSettingRollout.Result.InEffect inForce(SyncSettingRollout.Result result) {
    assertThat(result).isInstanceOf(SyncSettingRollout.Result.InEffect.class);
    return (SyncSettingRollout.Result.InEffect) result;
  }

  static String notYet(SyncSettingRollout.Result result) {
    assertThat(result).isInstanceOf(SyncSettingRollout.Result.NotYet.class);
    return ((SyncSettingRollout.Result.NotYet) result).because();
  }

  static StandbyNames any(int count, Incarnation... members) {
    return new StandbyNames(
        false, count, List.of(members).stream().map(IncarnationName::format).toList());
  }

  static Incarnation incarnation(String node, long number) {
    return new Incarnation(new NodeId(node), number);
  }

  int checkpointer() throws SQLException {
    return Integer.parseInt(
        primary.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"));
  }

  int sender(Incarnation standby) throws SQLException {
    return Integer.parseInt(
        primary.query(
            "SELECT pid FROM pg_stat_replication WHERE application_name = '%s'"
                .formatted(IncarnationName.format(standby).replace("'", "''"))));
  }

  static int receiver(Node standby) throws SQLException {
    return Integer.parseInt(standby.query("SELECT pid FROM pg_stat_wal_receiver"));
  }

  void freeze(int pid) {
    assertThat(PosixCalls.kill(pid, PosixCalls.SIGSTOP)).isZero();
    frozen.add(pid);
  }

  void thaw() {
    frozen.forEach(pid -> PosixCalls.kill(pid, PosixCalls.SIGCONT));
    frozen.clear();
  }

  @Override
  public void close() throws IOException {
    thaw();
    fixture.close();
  }

  /** The sets that some process may still wait for. */
  static Set<Optional<SyncSet>> waitedFor(SyncState state, Incarnation leader) {
    return state.possible().stream()
        .map(it -> it.meaning(leader).waitsFor())
        .collect(Collectors.toSet());
  }
}
