package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalDirectoryTest {
  @Test
  void anEmptyFileDoesNotGiveTheSegmentSize(@TempDir Path data) throws IOException {
    Files.createFile(Files.createDirectory(data.resolve("pg_wal")).resolve("0".repeat(24)));

    assertThat(WalDirectory.space(data).orElseThrow().segmentBytes()).isEqualTo(16 << 20);
  }
}
