package dev.matriarch.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.restore.RestorePlan;
import java.nio.file.Files;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class RestoreDirectoryTest {
  @Test
  void deletingACopyEndsTheProgramThatAKilledAgentHasLeftWritingIt() throws Exception {
    try (var host = new TestHost("a")) {
      var suffix = ".20270314T020000." + RestorePlan.DUMP;
      var plan =
          new RestorePlan(
              RestoreTarget.LATEST,
              "main",
              1,
              "1F",
              1,
              11,
              15,
              suffix,
              Map.of(),
              Optional.empty(),
              Optional.empty());
      var directory = new RestoreDirectory(host.postgres, plan);
      var script = "while :; do mkdir -p \"${0#*=}/base\"; sleep 0.1; done";
      var orphan = new ProcessBuilder("sh", "-c", script, "--pg1-path=" + directory.path()).start();
      try {
        TestHost.eventually("the copy", () -> Files.exists(directory.path().resolve("base")));

        directory.delete();

        assertThat(orphan.onExit()).succeedsWithin(TestHost.PATIENCE);
        assertThat(directory.path()).doesNotExist();
      } finally {
        orphan.destroyForcibly().waitFor();
      }
    }
  }
}
