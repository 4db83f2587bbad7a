package dev.matriarch.multijvm.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("cluster")
class DistributionTest {
  @Test
  void theJvmTakesTheCacheThatItHasMade() throws IOException {
    Distribution.program();
    try (var files = Files.list(Distribution.CACHE)) {
      assertThat(files)
          .anyMatch(it -> it.toString().endsWith(".aot"))
          .anyMatch(it -> it.toString().endsWith(".aot.commands"));
    }
  }
}
