package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.SlotFiles;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.slot.LogicalPlan;
import dev.matriarch.protocol.slot.SlotPlan;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class SlotCopyTest {
  private static final int SLOTS_MAX = 10;

  @Test
  void walThatTheShutdownWouldRemoveIsAnObstacleBeforeTheRestartAndAfterIt() throws Exception {
    try (var fixture = new PgFixture()) {
      var primary = fixture.copy("a");
      primary.configure("wal_level = logical");
      primary.start();
      var standby = fixture.standby("b", primary);
      standby.execute("ALTER SYSTEM SET wal_keep_size = 0");
      standby.execute("SELECT pg_reload_conf()");
      primary.execute("SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
      var copy = slots(primary).read(List.of("cdc")).getFirst();
      var files = new SlotFiles(standby.dataDir());
      assertThat(slots(standby).obstacle(files, copy, SLOTS_MAX)).isEmpty();

      for (var i = 0; i < 2; i++) {
        primary.execute("SELECT pg_switch_wal()");
        primary.execute("CHECKPOINT");
      }
      var replayed =
          "SELECT pg_last_wal_replay_lsn() >= '%s'"
              .formatted(primary.query("SELECT pg_current_wal_flush_lsn()"));
      PgFixture.eventually(() -> standby.query(replayed).equals("t"));
      var obstacle = slots(standby).obstacle(files, copy, SLOTS_MAX);
      assertThat(obstacle.orElse("")).contains("slot cdc", "WAL that this standby does not have");

      files.schedule(new SlotFiles.Change(List.of(copy), Set.of(), SLOTS_MAX));
      standby.stop();
      files.apply();
      assertThat(files.skipped()).containsExactly(obstacle.orElseThrow());
    }
  }

  @Test
  void onlyANewCopyHasTheTwoPhaseThatAConsumerTurnedOn() throws Exception {
    try (var fixture = new PgFixture()) {
      var primary = fixture.copy("a");
      primary.configure("wal_level = logical");
      primary.start();
      assumeTrue(
          Integer.parseInt(primary.query("SHOW server_version_num")) >= 150_000,
          "a consumer cannot turn it on");
      var standby = fixture.standby("b", primary);
      primary.execute("SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
      copy(primary, standby);
      assertThat(decoding(standby).differsFrom(decoding(primary))).isFalse();

      primary.execute(
          """
          SELECT pg_logical_slot_peek_binary_changes('cdc', NULL, NULL,
            'proto_version', '3', 'publication_names', 'p', 'two_phase', 'on')\
          """);
      assertThat(decoding(standby).differsFrom(decoding(primary))).isTrue();

      PgFixture.assertDone(slots(standby).apply(new LogicalPlan.Step.Drop("cdc")));
      copy(primary, standby);
      assertThat(decoding(standby).twoPhase()).contains(true);
    }
  }

  @Test
  void advancingACopyInPlaceKeepsItFromExpiring() throws Exception {
    try (var fixture = new PgFixture()) {
      var primary = fixture.copy("a");
      primary.configure("wal_level = logical");
      primary.start();
      assumeTrue(
          Integer.parseInt(primary.query("SHOW server_version_num")) >= 180_000,
          "slots do not expire");
      var standby = fixture.standby("b", primary);
      primary.execute("SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
      copy(primary, standby);
      standby.execute("SELECT pg_create_physical_replication_slot('spare', true)");
      assertThat(standby.status().slots()).hasSize(2).noneMatch(ReplicationSlot::expiring);
      for (var timeout : List.of("1d", "1h", "1min")) {
        assertThat(slotsWith(standby, timeout)).noneMatch(ReplicationSlot::expiring);
      }
      PgFixture.eventually(
          () -> slotsWith(standby, "1s").stream().allMatch(ReplicationSlot::expiring));

      var before = standby.query("SELECT clock_timestamp()");
      var confirmed = decoding(standby).confirmed().orElseThrow();
      PgFixture.assertDone(
          slots(standby).apply(new LogicalPlan.Step.Advance("cdc", "postgres", confirmed)));
      try (var connection = standby.connect()) {
        var inPlace = new SlotPlan.Step.Advance("spare", Lsn.ZERO, true);
        PgFixture.assertDone(MemberSlots.apply(connection, List.of(inPlace)));
      }
      assertThat(
              standby.query(
                  "SELECT bool_and(inactive_since > '%s') FROM pg_replication_slots"
                      .formatted(before)))
          .isEqualTo("t");
    }
  }

  private static List<ReplicationSlot> slotsWith(PgFixture.Node node, String timeout)
      throws Exception {
    node.execute("ALTER SYSTEM SET idle_replication_slot_timeout = '%s'".formatted(timeout));
    node.execute("SELECT pg_reload_conf()");
    PgFixture.eventually(() -> node.query("SHOW idle_replication_slot_timeout").equals(timeout));
    return node.status().slots();
  }

  private static void copy(PgFixture.Node primary, PgFixture.Node standby) throws Exception {
    var files = new SlotFiles(standby.dataDir());
    files.schedule(new SlotFiles.Change(slots(primary).read(List.of("cdc")), Set.of(), SLOTS_MAX));
    standby.stop();
    files.apply();
    standby.start();
  }

  private static ReplicationSlot.Decoding decoding(PgFixture.Node node) {
    return node.status().slots().stream()
        .flatMap(it -> it.decoding().stream())
        .findFirst()
        .orElseThrow();
  }

  private static LogicalSlots slots(PgFixture.Node node) {
    return new LogicalSlots(PgConnection.local(node.settings()));
  }
}
