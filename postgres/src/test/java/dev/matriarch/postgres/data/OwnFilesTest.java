package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.file.RebuildMark;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
class OwnFilesTest {
  @Test
  void aRestoreKeepsTheFilesThatTheConfigurationNames(@TempDir Path root) throws Exception {
    var from = Files.createDirectory(root.resolve("from"));
    for (var name : List.of("postgresql.conf", "more.conf", "root.crl", "PG_VERSION", "core")) {
      Files.createFile(from.resolve(name));
    }
    var to = Files.createDirectory(root.resolve("to"));

    KeptConfiguration.copy(from, to);

    assertThat(to.toFile().list())
        .containsExactlyInAnyOrder("postgresql.conf", "more.conf", "root.crl");
  }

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
