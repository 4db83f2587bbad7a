package dev.matriarch.postgres;

import static dev.matriarch.postgres.PgFixture.awaitStreaming;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.postgres.sql.StatusQuery.Answer;
import dev.matriarch.protocol.postgres.InstanceStatus.Standby;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The timeline that a standby reports while it is not streaming. */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class StandbyTimelineTest {
  private PgFixture fixture;

  @BeforeEach
  void open() throws Exception {
    fixture = new PgFixture();
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void aStandbyWhosePrimaryDiesSoonAfterItsPromotionStaysOnItsTimeline() throws Exception {
    var old = fixture.primary("a");
    var primary = fixture.standby("b", old);
    var standby = fixture.standby("c", old);
    old.kill();
    assertThat(primary.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
    standby.followByReload(primary);
    awaitStreaming(standby, primary);
    primary.execute("CREATE TABLE t (n int)");
    try (var query = query(standby)) {
      eventually(() -> standby(query).timeline() == 2);
      var told = standby(query).position();
      primary.kill();
      eventually(() -> standby(query).walReceiver().isEmpty());
      assertThat(standby(query).position()).isGreaterThanOrEqualTo(told);
    }
  }

  @Test
  void aStandbyThatThePrimaryRejectsIsNeverReportedAsStreaming() throws Exception {
    var primary = fixture.primary("a");
    var standby = fixture.standby("b", primary);
    standby.stop();
    primary.configure("wal_keep_size = 0");
    primary.execute("SELECT pg_reload_conf()");
    for (var segment = 0; segment < 3; segment++) {
      primary.execute("SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal()");
      primary.execute("CHECKPOINT");
    }
    standby.start();
    try (var query = query(standby)) {
      eventually(() -> {
        for (var look = 0; look < 20; look++) {
          assertThat(standby(query).isStreaming()).isFalse();
        }
        return timesTurnedAway(standby) >= 20;
      });
    }
  }

  private static long timesTurnedAway(PgFixture.Node standby) throws IOException {
    return Files.readAllLines(standby.log()).stream()
        .filter(it -> it.contains("has already been removed"))
        .count();
  }

  private static StatusQuery query(PgFixture.Node standby) {
    return new StatusQuery(() -> PgConnection.local(standby.settings()), Duration.ofSeconds(2));
  }

  private static Standby standby(StatusQuery query) {
    return switch (query.ask()) {
      case Answer.Answered(var status) -> (Standby) status.role();
      case Answer.NotAccepting(var why) -> throw new AssertionError(why);
      case Answer.Unreachable(var why) -> throw new AssertionError(why);
      case Answer.TimedOut(var why) -> throw new AssertionError(why);
    };
  }
}
