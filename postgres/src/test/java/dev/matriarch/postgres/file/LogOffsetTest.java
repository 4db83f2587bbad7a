package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogOffsetTest {
  @TempDir private Path folder;

  @Test
  void onlyWhatFollowsIsReadAlsoByAnOperationThatWasCancelled() throws IOException {
    var log = folder.resolve("log");
    assertThat(LogOffset.endOf(log).read()).isEmpty();
    Files.writeString(log, "of another program\n");
    var place = LogOffset.endOf(log);
    assertThat(place.read()).isEmpty();
    Files.writeString(log, "its last words\n", StandardOpenOption.APPEND);
    Thread.currentThread().interrupt();
    try {
      assertThat(place.read()).contains("its last words");
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    Files.writeString(log, "x\n".repeat(5000) + "the end\n");
    assertThat(place.read().orElseThrow()).hasSizeLessThan(4096).endsWith("x\nthe end");
  }
}
