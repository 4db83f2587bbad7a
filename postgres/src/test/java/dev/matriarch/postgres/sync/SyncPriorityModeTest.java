package dev.matriarch.postgres.sync;

import static dev.matriarch.postgres.sync.SyncCluster.TIMING;
import static dev.matriarch.postgres.sync.SyncCluster.any;
import static dev.matriarch.postgres.sync.SyncCluster.inForce;
import static dev.matriarch.postgres.sync.SyncCluster.incarnation;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code FIRST} values, as priority mode sets them, with two of three standbys. */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class SyncPriorityModeTest {
  private static final Incarnation LEADER = incarnation("a", 1);
  private static final Incarnation B = incarnation("Bob's \"other\", b", 0xBL);
  private static final Incarnation C = incarnation("c", -1);
  private static final Incarnation D = incarnation("d", 0xDL);

  private static SyncCluster cluster;
  private static Node primary;
  private static Node b;
  private static Node c;
  private static Node d;

  @BeforeAll
  static void open() throws Exception {
    cluster = new SyncCluster();
    primary = cluster.primary;
    b = cluster.standby("b", B);
    c = cluster.standby("c", C);
    d = cluster.standby("d", D);
  }

  @AfterAll
  static void close() throws IOException {
    cluster.close();
  }

  @AfterEach
  void forNobody() throws Exception {
    cluster.thaw();
    for (var standby : List.of(B, C, D)) {
      cluster.awaitStreaming(standby);
    }
    inForce(cluster.agent(TIMING).apply(StandbyNames.NONE));
  }

  @Test
  void commitsWaitForBothNamedStandbysAndNotForTheThird() throws Exception {
    var agent = cluster.agent(TIMING);
    inForce(agent.apply(first(B, C)));
    assertThat(primary.query("SHOW synchronous_standby_names"))
        .isEqualTo("FIRST 2 (\"Bob's \"\"other\"\", b_000000000000000b\", \"c_ffffffffffffffff\")");
    assertThat(states()).isEqualTo("Bob's sync 1, c_fff sync 2, d_000 async 0");
    untilProven(agent, first(B, C));
    var set = new SyncSet(Set.of(LEADER, B, C), 3);
    assertThat(agent.state().provenSet(LEADER)).contains(set);
    assertThat(SyncCluster.waitedFor(agent.state(), LEADER)).containsExactly(Optional.of(set));

    cluster.freeze(SyncCluster.receiver(d));
    write();
    assertThatCommitsWaitFor(c);
    assertThatCommitsWaitFor(b);
  }

  /** Includes a change to a quorum of the same names, and back. */
  @Test
  void membersAreAddedRemovedAndExchanged() throws Exception {
    var agent = cluster.agent(TIMING);
    for (var value :
        List.of(
            first(B),
            first(B, C),
            first(B, D),
            any(2, B, D),
            first(D, B),
            first(C),
            any(1, B, C, D),
            first(C, D))) {
      inForce(agent.apply(value));
      assertThat(primary.query("SHOW synchronous_standby_names")).isEqualTo(value.format());
      assertThat(agent.state().possible()).containsExactly(value);
      untilProven(agent, value);
      write();
    }
    assertThatCommitsWaitFor(d);
    assertThatCommitsWaitFor(c);
  }

  /**
   * The rollout must verify that the removed standby no longer counts, and that the new one does.
   */
  @Test
  void commitsWaitForTheAddedStandbyAndNoLongerForTheRemovedOne() throws Exception {
    var agent = cluster.agent(TIMING);
    inForce(agent.apply(first(B, C)));
    cluster.freeze(SyncCluster.receiver(c));
    var waiting = SyncSettingRolloutTest.write(primary);
    awaitWaiting();
    inForce(agent.apply(first(B, D)));
    waiting.get(10, TimeUnit.SECONDS);
    untilProven(agent, first(B, D));
    assertThatCommitsWaitFor(d);
  }

  @Test
  void namesInAnotherCaseAreTheSameStandbys() throws Exception {
    var agent = cluster.agent(TIMING);
    var value = inAnotherCase(first(B, C));
    inForce(agent.apply(value));
    assertThat(primary.query("SHOW synchronous_standby_names"))
        .isEqualTo("FIRST 2 (\"bOB'S \"\"OTHER\"\", B_000000000000000B\", \"C_FFFFFFFFFFFFFFFF\")");
    assertThat(states()).isEqualTo("Bob's sync 1, c_fff sync 2, d_000 async 0");
    untilProven(agent, value);
    assertThatCommitsWaitFor(c);

    // A manual change to an equivalent value needs no verification.
    primary.execute(
        "ALTER SYSTEM SET synchronous_standby_names = '%s'"
            .formatted(first(B, C).format().replace("'", "''")));
    primary.execute("SELECT pg_reload_conf()");
    PgFixture.eventually(
        () -> primary.query("SHOW synchronous_standby_names").equals(first(B, C).format()));
    assertThat(agent.observe().possible()).containsExactly(value);
    assertThat(agent.observe().proven()).contains(value);
    assertThat(inForce(agent.apply(first(B, C))).proofs()).isEmpty();
    assertThat(agent.observe().requested()).isEqualTo(first(B, C));
  }

  /** With more names than required standbys, the synchronous ones can change at any time. */
  @Test
  void firstTwoOfThreeIsAForeignValueAndGuaranteesNothing() throws Exception {
    var agent = cluster.agent(TIMING);
    inForce(agent.apply(first(B, C)));
    untilProven(agent, first(B, C));
    var three = new StandbyNames(true, 2, first(B, C, D).names());
    primary.execute(
        "ALTER SYSTEM SET synchronous_standby_names = '%s'"
            .formatted(three.format().replace("'", "''")));
    primary.execute("SELECT pg_reload_conf()");
    PgFixture.eventually(() -> states().equals("Bob's sync 1, c_fff sync 2, d_000 potential 3"));
    assertThat(agent.observe().possible()).containsExactly(first(B, C), three);
    assertThat(SyncCluster.waitedFor(agent.observe(), LEADER))
        .containsExactlyInAnyOrder(
            Optional.empty(), Optional.of(new SyncSet(Set.of(LEADER, B, C), 3)));
    assertThat(agent.observe().proven()).isEmpty();
    inForce(agent.apply(first(B, C)));
    untilProven(agent, first(B, C));
    assertThat(SyncCluster.waitedFor(agent.observe(), LEADER)).doesNotContain(Optional.empty());
  }

  private static StandbyNames first(Incarnation... members) {
    return new StandbyNames(true, members.length, any(1, members).names());
  }

  private static StandbyNames inAnotherCase(StandbyNames names) {
    return new StandbyNames(
        names.inOrder(),
        names.count(),
        names.names().stream().map(SyncPriorityModeTest::inAnotherCase).toList());
  }

  private static String inAnotherCase(String name) {
    var first = name.substring(0, 1);
    return name.startsWith("B")
        ? first.toLowerCase(Locale.ROOT) + name.substring(1).toUpperCase(Locale.ROOT)
        : name.toUpperCase(Locale.ROOT);
  }

  /** The name prefix, {@code sync_state} and {@code sync_priority} of each standby. */
  private static String states() throws SQLException {
    return primary.query(
        "SELECT string_agg(left(application_name, 5) || ' ' || sync_state || ' ' || sync_priority,"
            + " ', ' ORDER BY application_name COLLATE \"C\") FROM pg_stat_replication");
  }

  private static void untilProven(SyncSettingRollout agent, StandbyNames value) throws Exception {
    PgFixture.eventually(() -> agent.observe().proven().equals(Optional.of(value)));
  }

  private static void write() throws Exception {
    SyncSettingRolloutTest.write(primary).get(10, TimeUnit.SECONDS);
  }

  private static void assertThatCommitsWaitFor(Node standby) throws Exception {
    cluster.freeze(SyncCluster.receiver(standby));
    var commit = SyncSettingRolloutTest.write(primary);
    awaitWaiting();
    assertThat(commit).isNotDone();
    cluster.thaw();
    commit.get(10, TimeUnit.SECONDS);
  }

  private static void awaitWaiting() throws Exception {
    PgFixture.eventually(() ->
        primary
            .query("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
            .equals("1"));
  }
}
