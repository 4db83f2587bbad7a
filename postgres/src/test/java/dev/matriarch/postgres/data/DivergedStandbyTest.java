package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.postgres.fence.FencedPair;
import dev.matriarch.postgres.sync.SyncWriter;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.sync.ReplayProof;
import java.nio.file.Files;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Shows how PostgreSQL treats a diverged standby, which is why the agent compares WAL positions
 * before it repoints one.
 */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class DivergedStandbyTest {
  @Test
  void aStandbyAheadOfTheForkConfirmsCommitsThatItCannotHave() throws Exception {
    try (var pair = new FencedPair();
        var ahead = pair.another("c")) {
      var old = pair.primary;
      var next = pair.standby.node;
      var fork = pair.standby.fenced().position();
      old.execute("CREATE TABLE more AS SELECT generate_series(1, 20000) AS n");
      var end = Lsn.parse(old.query("SELECT pg_current_wal_flush_lsn()"));
      eventually(() -> ahead.replayed().compareTo(end) >= 0);
      old.kill();
      assertThat(next.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
      try (var writer = new SyncWriter(next, "c")) {
        eventually(() -> isWaiting(next));
        var unconfirmed = writer.acknowledged().row();

        ahead.release(next);

        eventually(() -> writer.acknowledged().row() > unconfirmed);
        assertThat(writer.acknowledged().at()).isBetween(fork.lsn(), end);
        assertThat(ahead.position().timeline()).isEqualTo(1);
        assertThat(ahead.node.query("SELECT to_regclass('written') IS NULL")).isEqualTo("t");
      }
    }
  }

  /** With the new history file, it restarts beyond the fork and streams the new timeline. */
  @Test
  void onlyReplayDistinguishesAFollowerFromADivergedStandbyOnTheNewTimeline() throws Exception {
    try (var pair = new FencedPair();
        var ahead = pair.another("c");
        var follower = pair.another("d")) {
      var old = pair.primary;
      var next = pair.standby.node;
      var shared = follower.fenced().position().lsn();
      eventually(() -> pair.standby.replayed().compareTo(shared) >= 0);
      var _ = pair.standby.fenced();
      var diverged = write(old, 50_000);
      eventually(() -> ahead.replayed().compareTo(diverged) >= 0);
      old.kill();
      ahead.node.kill();
      assertThat(next.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
      var onTimeline = write(next, 1);
      var history = "pg_wal/00000002.history";
      PgFixture.own(
          Files.copy(next.dataDir().resolve(history), ahead.node.dataDir().resolve(history)));
      ahead.node.start();
      eventually(() -> ahead.replayed().compareTo(diverged) >= 0);
      var stuck = ahead.replayed();
      follower.release(next);
      eventually(
          () -> !ReplayProof.of(onTimeline, next.status().walSenders()).replayed().isEmpty());
      var before = ReplayProof.of(onTimeline, next.status().walSenders());

      var beyond = write(next, 100_000);
      ahead.release(next);

      eventually(() ->
          ahead
              .node
              .query("SELECT coalesce(pg_last_wal_receive_lsn() >= '%s', false)".formatted(beyond))
              .equals("t"));
      assertThat(ahead.replayed()).isEqualTo(stuck).isBetween(onTimeline, beyond);
      eventually(() ->
          ReplayProof.of(onTimeline, next.status().walSenders())
              .provenSince(before)
              .equals(Set.of(Incarnation.ofMember(new NodeId("d")))));
    }
  }

  private static Lsn write(PgFixture.Node primary, int bytes) throws Exception {
    primary.execute(
        "SELECT pg_logical_emit_message(true, 'test', repeat('x', %d))".formatted(bytes));
    return Lsn.parse(primary.query("SELECT pg_current_wal_flush_lsn()"));
  }

  private static boolean isWaiting(PgFixture.Node primary) throws Exception {
    return primary
        .query("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
        .equals("1");
  }
}
