package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class SharedMemoryTest {
  @Test
  void aBackendThatOutlivesItsPostmasterIsCounted() throws Exception {
    try (var postgres = new PgFixture()) {
      var primary = postgres.primary("primary");
      var segment = PidFile.read(primary.dataDir()).orElseThrow().sharedMemory().orElseThrow();
      var postmaster = RunningPostmaster.find(primary.dataDir()).orElseThrow().process();
      ProcessId last;
      // An idle session holds nothing that the other processes need in order to exit.
      try (var session = primary.connect()) {
        last =
            ProcessId.of(Sql.<Integer>row(session, "SELECT pg_backend_pid()", row -> row.getInt(1)))
                .orElseThrow();
        last.signal(PosixCalls.SIGSTOP);
      }
      postmaster.signal(PosixCalls.SIGKILL);
      PgFixture.eventually(() -> segment.attached().equals(OptionalLong.of(1)));
      assertThat(ServerProcesses.orphans(primary.dataDir())).containsExactly(last);
      last.signal(PosixCalls.SIGKILL);
      PgFixture.eventually(() -> segment.attached().equals(OptionalLong.of(0)));
      assertThat(ServerProcesses.orphans(primary.dataDir())).isEmpty();
    }
  }

  @Test
  void ofASegmentThatIsNotThereNothingIsKnown() {
    assertThat(new SharedMemory(1, Integer.MAX_VALUE).attached()).isEmpty();
  }
}
