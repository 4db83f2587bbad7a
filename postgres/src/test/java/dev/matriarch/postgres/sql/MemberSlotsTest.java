package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.slot.SlotExpiry;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.slot.SlotView;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class MemberSlotsTest {
  private static final Duration TTL = Duration.ofMinutes(30);

  private static PgFixture fixture;
  private static Node node;

  @BeforeAll
  static void open() throws Exception {
    fixture = new PgFixture();
    node = fixture.primary("a");
  }

  /** With a limit, a checkpoint invalidates slots, which PostgreSQL 18 lets no standby use. */
  @AfterEach
  void removeLimit() throws SQLException {
    node.execute("ALTER SYSTEM RESET max_slot_wal_keep_size");
    node.execute("SELECT pg_reload_conf()");
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  @Test
  void slotsComeWithTheirMembersAndGoAfterTheirTimeToLive() throws Exception {
    node.execute("SELECT pg_create_physical_replication_slot('foreigner', true)");
    var first = apply(List.of("b", "c"), Map.of(), Duration.ofHours(1));
    assertThat(names()).containsExactlyInAnyOrder("b", "c", "foreigner");
    assertThat(node.status().slots()).allMatch(slot -> slot.restartLsn().isPresent());

    var second =
        apply(List.of("b"), first.lastWanted(), Duration.ofHours(1).plus(TTL.dividedBy(2)));
    assertThat(names()).contains("c");
    var third = apply(List.of("b"), second.lastWanted(), Duration.ofHours(1).plus(TTL));
    assertThat(names()).containsExactlyInAnyOrder("b", "foreigner");
    assertThat(apply(List.of("b"), third.lastWanted(), Duration.ofHours(9)).steps()).isEmpty();
    node.execute("SELECT pg_drop_replication_slot('foreigner')");
    node.execute("SELECT pg_drop_replication_slot('b')");
  }

  @Test
  void theWalOfASlotThatFillsTheDiskIsRemovedAtOnce() throws Exception {
    node.execute("ALTER SYSTEM SET wal_keep_size = 0");
    node.execute("SELECT pg_reload_conf()");
    apply(List.of("dead"), Map.of(), TTL);
    var segment =
        node.dataDir()
            .resolve("pg_wal")
            .resolve(
                node.query("SELECT pg_walfile_name(pg_logical_emit_message(false, 'x', 'x'))"));
    for (var i = 0; i < 2; i++) {
      node.execute("SELECT pg_switch_wal()");
      node.execute("CHECKPOINT");
    }
    assertThat(segment).exists();
    try (var connection = node.connect()) {
      assertDone(
          MemberSlots.apply(
              connection,
              plan(List.of("dead"), Map.of(), TTL, Optional.of(new WalSpace(0, 1 << 20)))));
    }
    assertThat(names()).doesNotContain("dead");
    assertThat(segment).doesNotExist();
  }

  @Test
  void onlyTheSessionOfTheNamedMemberIsEnded() throws Exception {
    var login = PgConnection.to(node.endpoint(), PgFixture.REPLICATION);
    try (var _ = login.openReplication("old_0123456789abcdef", TTL);
        var _ = login.openReplication("old_2", TTL);
        var connection = node.connect()) {
      assertThat(MemberSlots.disconnect(connection, new NodeId("old"))).isTrue();

      PgFixture.eventually(() ->
          node.query(
                  "SELECT string_agg(application_name, ',') FROM pg_stat_replication WHERE"
                      + " application_name LIKE 'old%'")
              .equals("old_2"));
    }
  }

  @Test
  void lostSlotIsRecreated() throws Exception {
    apply(List.of("lost"), Map.of(), Duration.ofHours(1));
    node.execute("ALTER SYSTEM SET max_slot_wal_keep_size = '1MB'");
    node.execute("ALTER SYSTEM SET wal_keep_size = 0");
    node.execute("SELECT pg_reload_conf()");
    PgFixture.eventually(() -> {
      node.execute("SELECT pg_logical_emit_message(false, 'x', repeat('x', 100000))");
      node.execute("SELECT pg_switch_wal()");
      node.execute("CHECKPOINT");
      return node.status().slots().stream()
          .anyMatch(slot -> slot.name().equals("lost") && slot.lost());
    });
    assertThat(apply(List.of("lost"), Map.of(), Duration.ofHours(1)).steps()).hasSize(2);
    assertThat(node.status().slots())
        .filteredOn(slot -> slot.name().equals("lost"))
        .singleElement()
        .satisfies(slot -> assertThat(slot.lost()).isFalse());
    node.execute("SELECT pg_drop_replication_slot('lost')");
  }

  @Test
  void slotThatCameIntoUseSinceThePlanIsKept() throws Exception {
    node.execute("SELECT pg_create_physical_replication_slot('busy', true)");
    var plan = plan(List.of(), Map.of("busy", Duration.ZERO), TTL);
    assertThat(plan.steps()).containsExactly(new SlotPlan.Step.Drop("busy"));
    var standby = fixture.node("standby");
    assertDone(standby.clone(node));
    standby.configure("primary_slot_name = 'busy'");
    standby.follow(node);
    standby.start();
    PgFixture.awaitStreaming(standby, node);
    try (var connection = node.connect()) {
      MemberSlots.apply(connection, plan);
    }
    assertThat(names()).contains("busy");
    standby.kill();
    PgFixture.eventually(() -> node.status().slots().stream().noneMatch(ReplicationSlot::active));
    node.execute("SELECT pg_drop_replication_slot('busy')");
  }

  @Test
  void serverWithoutRoomSaysWhichSlotIsMissing() throws Exception {
    var many = new TreeSet<String>();
    for (var i = 0; i < 30; i++) {
      many.add("m" + i);
    }
    var plan = plan(many, Map.of(), TTL);
    try (var connection = node.connect()) {
      assertThat(MemberSlots.apply(connection, plan))
          .isInstanceOfSatisfying(
              Outcome.Failed.class,
              it -> assertThat(it.reason()).contains("create slot m").contains("in use"));
    }
    for (var name : names()) {
      if (name.startsWith("m")) {
        node.execute("SELECT pg_drop_replication_slot('%s')".formatted(name));
      }
    }
  }

  @Test
  void theSlotOfAFrozenStandbyIsDroppedBeforeItFillsTheDisk() throws Exception {
    node.execute("ALTER SYSTEM SET wal_sender_timeout = 0");
    node.execute("SELECT pg_reload_conf()");
    apply(List.of("frozen"), Map.of(), TTL);
    var standby = fixture.node("frozen");
    assertDone(standby.clone(node));
    standby.configure("primary_slot_name = 'frozen'");
    standby.follow(node);
    standby.start();
    PgFixture.awaitStreaming(standby, node);
    var receiver = Long.parseLong(standby.query("SELECT pid FROM pg_stat_wal_receiver"));
    TestHost.signal("STOP", receiver);
    try (var connection = node.connect()) {
      node.execute("SELECT pg_logical_emit_message(true, 'x', repeat('x', 30000000))");
      var full = Optional.of(new WalSpace(0, 1 << 20));

      PgFixture.eventually(() -> {
        MemberSlots.apply(connection, plan(List.of("frozen"), Map.of(), TTL, full));
        return !names().contains("frozen");
      });
    } finally {
      TestHost.signal("CONT", receiver);
      standby.kill();
    }
  }

  private static SlotPlan apply(
      Collection<String> wanted, Map<String, Duration> lastWanted, Duration now)
      throws SQLException {
    var plan = plan(wanted, lastWanted, now);
    try (var connection = node.connect()) {
      assertDone(MemberSlots.apply(connection, plan));
    }
    return plan;
  }

  private static SlotPlan plan(
      Collection<String> wanted, Map<String, Duration> lastWanted, Duration now)
      throws SQLException {
    return plan(wanted, lastWanted, now, Optional.empty());
  }

  private static SlotPlan plan(
      Collection<String> wanted,
      Map<String, Duration> lastWanted,
      Duration now,
      Optional<WalSpace> space)
      throws SQLException {
    var peers = new TreeMap<NodeId, SlotView.Peer>();
    wanted.forEach(
        it -> peers.put(new NodeId(it), new SlotView.Peer(false, Tags.NONE, Optional.empty())));
    var view =
        new SlotView(
            new NodeId("a"),
            Tags.NONE,
            SlotView.Place.PRIMARY,
            DynamicSettingsReader.read(Map.of()).settings(),
            peers,
            Optional.empty(),
            Set.of(),
            node.status().slots(),
            Optional.empty(),
            false,
            false,
            Map.of(),
            Optional.of(Lsn.parse(node.query("SELECT pg_current_wal_flush_lsn()"))),
            space,
            Set.of());
    var expiry = SlotExpiry.NONE.next(view, now.minusMinutes(1)).next(view, now);
    return SlotPlan.of(view, expiry, lastWanted, now);
  }

  private static List<String> names() throws SQLException {
    return node.status().slots().stream().map(ReplicationSlot::name).toList();
  }
}
