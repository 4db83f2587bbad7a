package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.slot.SlotSummary;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replication slots on a real primary and its standby; the test plays the election. */
@Tag("postgres")
class SlotsTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  /** It is part of a JDBC URL and an argument of SQL functions. */
  private static final String DATABASE = "shop?user=x&'/ +";

  private static final String CHANGES =
      "SELECT string_agg(data, ' ') FROM pg_logical_slot_get_changes('cdc', NULL, NULL)";

  private static final String LOGICAL_SLOTS =
      "SELECT string_agg(slot_name, ' ') FROM pg_replication_slots WHERE slot_type = 'logical'";

  private static final Map<String, Object> DECODING =
      Map.of("parameters", Map.of("wal_level", "logical"));

  private static final Map<String, Object> CONFIG =
      Map.of(
          "postgresql",
          DECODING,
          "slots",
          Map.of(
              "archive", Map.of(), "cdc", Map.of("database", DATABASE, "plugin", "test_decoding")));

  @Test
  void aConsumerContinuesOnThePromotedStandby() throws Exception {
    var kit = TestSystem.create();
    try (var hostA = new TestHost("a");
        var hostB = new TestHost("b")) {
      try {
        failOver(kit, hostA, hostB);
      } finally {
        kit.shutdownTestKit();
      }
    }
  }

  @Test
  void aSlotThatWasReadOnceSurvivesWithoutBeingListed() throws Exception {
    var kit = TestSystem.create();
    try (var hostA = new TestHost("a");
        var hostB = new TestHost("b")) {
      try {
        failOverUnlisted(kit, hostA, hostB);
      } finally {
        kit.shutdownTestKit();
      }
    }
  }

  private static void failOverUnlisted(ActorTestKit kit, TestHost hostA, TestHost hostB)
      throws Exception {
    var config = Map.<String, Object>of("postgresql", DECODING);
    var hub = new TestAgent.Hub(kit);
    var a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()).withConfig(config, 5_000));
    var identifier = Optional.of(a.systemIdentifier());
    hostA.execute("CREATE DATABASE \"%s\"".formatted(DATABASE));
    var record = a.record(1, A, 1, identifier).withConfig(config, 5_000);
    a.leads(record);
    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, record));
    b.streams();

    var names = "ARRAY['cdc', 'dropped', 'pg_16394_sync_16388_7312']";
    inDatabase(
        hostA,
        "SELECT pg_create_logical_replication_slot(unnest(%s), 'test_decoding')".formatted(names));
    inDatabase(hostA, "CREATE TABLE t AS SELECT 'consumed' AS x");
    inDatabase(
        hostA,
        "SELECT count(*) FROM unnest(%s) n, pg_logical_slot_get_changes(n, NULL, NULL)"
            .formatted(names));
    inDatabase(hostA, "INSERT INTO t VALUES ('unread')");
    TestHost.eventually("the slots are ready", () -> isReady(a, "cdc") && isReady(a, "dropped"));
    hostA.execute("SELECT pg_drop_replication_slot('dropped')");
    TestHost.eventually("b has only one copy", () -> hostB.answers(LOGICAL_SLOTS, "cdc"));

    a.hears(new LeaseView.Vacant(Optional.of(record)));
    hostA.kill();
    b.leads(b.record(2, B, 2, identifier).withConfig(config, 5_000));
    b.decides("I am (b), the leader with the lock");
    inDatabase(hostB, "INSERT INTO t VALUES ('new')");
    assertThat(inDatabase(hostB, CHANGES)).containsSubsequence("'unread'", "'new'");
  }

  private static void failOver(ActorTestKit kit, TestHost hostA, TestHost hostB) throws Exception {
    var hub = new TestAgent.Hub(kit);
    var a = new TestAgent(kit, hostA, hub);
    a.leads(a.record(1, A, 1, Optional.empty()).withConfig(CONFIG, 5_000));
    var identifier = Optional.of(proposed(a, RecordChange.Identify.class).systemIdentifier());
    hostA.execute("CREATE DATABASE \"%s\"".formatted(DATABASE));
    var first = a.record(1, A, 1, identifier).withConfig(CONFIG, 5_000);
    a.leads(first);
    var marked = proposed(a, RecordChange.Configure.class).apply(first);
    assertThat(marked.config().toString()).contains("created=true");
    a.leads(marked);

    var b = new TestAgent(kit, hostB, hub);
    b.hears(new LeaseView.Theirs(A, marked));
    b.streams();
    inDatabase(hostA, "CREATE TABLE t AS SELECT 'consumed' AS x");
    TestHost.eventually(
        "both slots are ready",
        () -> {
          hostA.execute("CHECKPOINT");
          inDatabase(hostA, CHANGES);
          return Stream.of("archive", "cdc").allMatch(it -> isReady(a, it));
        });
    inDatabase(hostA, "INSERT INTO t VALUES ('unread')");
    var end = hostA.query("SELECT pg_current_wal_lsn()");
    TestHost.eventually(
        "b has the row",
        () -> hostB.answers("SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end), "t"));

    a.hears(new LeaseView.Vacant(Optional.of(marked)));
    hostA.kill();
    b.leads(b.record(2, B, 2, identifier).withConfig(marked.config(), 5_000));
    b.decides("I am (b), the leader with the lock");
    inDatabase(hostB, "INSERT INTO t VALUES ('new')");
    assertThat(inDatabase(hostB, CHANGES)).containsSubsequence("'unread'", "'new'");
  }

  private static boolean isReady(TestAgent leader, String name) {
    return SlotOverview.of(leader.view()).slots().stream()
        .anyMatch(it -> it.name().equals(name) && it.state() == SlotSummary.State.READY);
  }

  private static <T extends RecordChange> T proposed(TestAgent agent, Class<T> type) {
    return agent.told(
        type.getSimpleName(),
        it ->
            it instanceof LeadershipRequest.Change(var change, _) && type.isInstance(change)
                ? Optional.of(type.cast(change))
                : Optional.empty());
  }

  private static String inDatabase(TestHost host, String sql) throws SQLException {
    try (var connection = host.postgres.local().in(DATABASE).open("test", TestHost.PATIENCE);
        var statement = connection.createStatement()) {
      statement.execute("SET search_path = public");
      if (!statement.execute(sql)) {
        return "";
      }
      try (var row = statement.getResultSet()) {
        return row.next() ? String.valueOf(row.getString(1)) : "";
      }
    }
  }
}
