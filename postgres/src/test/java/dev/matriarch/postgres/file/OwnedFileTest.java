package dev.matriarch.postgres.file;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.file.AtomicWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnedFileTest {
  @TempDir private Path dataDir = Path.of("");

  @Test
  void noFileIsSeenUnderItsNameBeforeItIsWhole() throws Exception {
    var file = dataDir.resolve("written");
    try (var watch = dataDir.getFileSystem().newWatchService()) {
      var _ = dataDir.register(watch, ENTRY_CREATE);
      assertThat(OwnedFile.replace(file, text("1"), dataDir)).isTrue();
      var seen = watch.poll(10, TimeUnit.SECONDS).pollEvents();
      assertThat(seen)
          .first()
          .satisfies(
              it -> assertThat(it.context()).hasToString(AtomicWriter.UNFINISHED + "written"));
    }
    assertThat(dataDir).isDirectoryContaining(file::equals);
    assertThat(file).hasContent("1");
  }

  @Test
  void anUnfinishedFileOfAKilledAgentIsOverwritten() throws IOException {
    Files.writeString(dataDir.resolve(AtomicWriter.UNFINISHED + "written"), "half");
    var file = Files.writeString(dataDir.resolve("written"), "1");
    assertThat(OwnedFile.replace(file, text("2"), dataDir)).isTrue();
    assertThat(OwnedFile.replace(file, text("2"), dataDir)).isFalse();
    assertThat(file).hasContent("2");
    assertThat(dataDir).isDirectoryNotContaining("glob:**" + AtomicWriter.UNFINISHED + "*");
  }

  @Test
  void aWriteThatFailsLeavesNothing() throws IOException {
    var taken = Files.createDirectory(dataDir.resolve("taken"));
    Files.createFile(taken.resolve("file"));
    assertThatThrownBy(() -> OwnedFile.replacePrivate(taken, text("secret"), dataDir))
        .isInstanceOf(IOException.class);
    assertThat(dataDir).isDirectoryNotContaining("glob:**" + AtomicWriter.UNFINISHED + "*");
  }

  private static byte[] text(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
