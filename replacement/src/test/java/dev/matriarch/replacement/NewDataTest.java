package dev.matriarch.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.testkit.Flushes;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class NewDataTest {
  @Test
  void theOperatorsCopyIsFlushedBeforeAnythingChanges() throws IOException {
    try (var host = new TestHost("a")) {
      Files.createDirectories(host.postgres.resources().guardian().controlDir());
      var copy = Files.createDirectory(host.dataDir().resolveSibling("copy"));
      var data = NewData.in(host.postgres, Optional.of("copy"));

      assertThat(Flushes.during(() -> data.install(1))).startsWith(copy);
    }
  }
}
