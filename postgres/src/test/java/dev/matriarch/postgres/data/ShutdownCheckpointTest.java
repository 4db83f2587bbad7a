package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.Lsn;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class ShutdownCheckpointTest {
  private static final int SEGMENT = 16 << 20;

  @Test
  void aRecordContinuesAfterTheHeaderOfThePageOrSegment() {
    assertThat(ShutdownCheckpoint.end(0xC000028, 114, SEGMENT)).isEqualTo(0xC0000A0);
    assertThat(ShutdownCheckpoint.end(0xC001F88, 114, SEGMENT)).isEqualTo(0xC002000);
    assertThat(ShutdownCheckpoint.end(0xC001F90, 114, SEGMENT)).isEqualTo(0xC002020);
    assertThat(ShutdownCheckpoint.end(0xCFFFFF8, 114, SEGMENT)).isEqualTo(0xD000098);
  }

  @Test
  void theCheckpointEndsAtTheSuccessorsForkUnlessItsWalIsUnreadable() throws Exception {
    try (var fixture = new PgFixture()) {
      var a = fixture.primary("a");
      var b = fixture.standby("b", a);
      a.stop();
      assertThat(b.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
      var history = Files.readString(b.dataDir().resolve("pg_wal/00000002.history"));
      var fork = Lsn.parse(history.strip().split("\t", -1)[1]);
      var control = ControlFile.read(a.dataDir()).orElseThrow();
      var start = control.checkpoint().lsn();

      assertThat(ShutdownCheckpoint.end(a.dataDir(), control).lsn()).isEqualTo(fork);

      Files.delete(a.dataDir().resolve("pg_wal").resolve(control.walFile(start.bytes())));
      assertThat(ShutdownCheckpoint.end(a.dataDir(), control).lsn()).isStrictlyBetween(start, fork);
    }
  }
}
