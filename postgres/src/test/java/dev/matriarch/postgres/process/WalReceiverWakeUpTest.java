package dev.matriarch.postgres.process;

import static dev.matriarch.postgres.PgFixture.awaitStreaming;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.ServerLogsOnFailure;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The standby's retry interval is one day. */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class WalReceiverWakeUpTest {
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
  void aStandbyThatHasLostItsPrimaryStreamsAgainOnceItIsWokenUp() throws Exception {
    var primary = fixture.primary("a");
    var standby = fixture.copy("b", primary);
    standby.configure("wal_retrieve_retry_interval = '1d'");
    standby.follow(primary);
    standby.start();
    var postmaster = RunningPostmaster.find(standby.dataDir()).orElseThrow().process();
    var call = new WalReceiverWakeUp();
    eventually(() -> {
      call.ifMissing(postmaster);
      return ServerProcesses.walReceivers(postmaster).size() == 1;
    });
    awaitStreaming(standby, primary);
    var exit = call.ifMissing(postmaster).orElseThrow();
    assertThat(exit).as("it streams").isNotDone();

    primary.kill();
    assertThat(exit).as("its end is told").succeedsWithin(Duration.ofSeconds(10));
    eventually(() -> ServerProcesses.walReceivers(postmaster).isEmpty());
    primary.start();
    eventually(() -> {
      call.ifMissing(postmaster);
      return ServerProcesses.walReceivers(postmaster).size() == 1;
    });
    awaitStreaming(standby, primary);
  }
}
