package dev.matriarch.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.Remains;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class UpgradeDirectoriesTest {
  @Test
  void aDirectoryOfTheOperatorIsKeptWhateverItsName() throws IOException {
    try (var server = OldServer.start("17.10", "", "")) {
      var host = server.host().postgres;
      var ofEarlierAgent =
          Files.createDirectory(Path.of(host.dataDir() + ".20200101T000000.replaced"));
      var work = Files.createDirectory(server.directories().work());
      var backup = Files.createDirectory(Path.of(host.dataDir() + ".20210101T000000.upgrade"));
      var copy = Files.createDirectory(Path.of(host.dataDir() + ".20210101T000000.replaced"));

      UpgradeDirectories.deleteAll(host);
      StepFailure.unless(host.stop(true));
      StepFailure.unless(new Remains(host.dataDir()).replace(host.ownDirectories()));

      assertThat(work).doesNotExist();
      assertThat(backup).exists();
      assertThat(host.ownDirectories().beside(host.dataDir()))
          .hasSize(2)
          .contains(ofEarlierAgent)
          .doesNotContain(copy);
    }
  }
}
