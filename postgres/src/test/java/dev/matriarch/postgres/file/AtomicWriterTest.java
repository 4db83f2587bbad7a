package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.file.AtomicWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicWriterTest {
  @TempDir private Path directory = Path.of("");

  @Test
  void concurrentWritersAndTheCleanupNeverDisturbEachOther() throws Exception {
    var file = directory.resolve("shared");
    var text = "x".repeat(100_000);
    var tasks = new ArrayList<Callable<Integer>>();
    for (var i = 0; i < 200; i++) {
      tasks.add(() -> {
        AtomicWriter.at(file).unsynced().replace(text);
        AtomicWriter.deleteLeftover(AtomicWriter.unfinished(file));
        return Files.readString(file).length();
      });
    }
    try (var threads = Executors.newFixedThreadPool(4)) {
      for (var length : threads.invokeAll(tasks)) {
        assertThat(length.get()).isEqualTo(text.length());
      }
    }
    assertThat(AtomicWriter.unfinished(file)).doesNotExist();
  }

  @Test
  void aLinkInThePlaceOfTheFileOrItsTemporaryNameIsNotFollowed() throws IOException {
    var other = Files.writeString(directory.resolve("other"), "kept");
    var file = Files.createSymbolicLink(directory.resolve("file"), other);
    Files.createSymbolicLink(AtomicWriter.unfinished(file), other);

    AtomicWriter.at(file).replace("new");

    assertThat(other).hasContent("kept");
    assertThat(file).hasContent("new");
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void aCanceledOperationKeepsItsNotesButChangesNoFileOfPostgres() throws IOException {
    var note = directory.resolve("note");
    var trigger = directory.resolve("promote");
    Thread.currentThread().interrupt();
    try {
      AtomicWriter.at(note).replace("canceled");
      assertThatThrownBy(() -> OwnedFile.replace(trigger, new byte[0], directory))
          .isInstanceOf(IOException.class);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    assertThat(note).hasContent("canceled");
    assertThat(trigger).doesNotExist();
  }
}
