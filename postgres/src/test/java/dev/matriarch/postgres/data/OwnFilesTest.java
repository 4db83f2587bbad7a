package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.file.RebuildMark;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class OwnFilesTest {
  @Test
  void theNextAgentPutsBackWhatAnInterruptedRewindHasSetAside() throws Exception {
    try (var host = new TestHost("a")) {
      var data = Files.createDirectories(host.dataDir());
      var key = Files.writeString(data.resolve("server.key"), "own");
      var own = new OwnFiles(data);
      own.prepare();
      host.postgres.resources().mark().set(RebuildMark.Work.REWIND, data);
      own.setAside();
      Files.writeString(key, "the leader's");

      PgFixture.assertDone(host.postgres.cleanUp());

      assertThat(key).hasContent("own");
      assertThat(data.toFile().list()).containsExactly("server.key");
    }
  }
}
