package dev.matriarch.multijvm.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReaperTest {
  @Test
  void processesThatWorkInTheFolderOrNameAFileInItAreKilled(
      @TempDir Path folder, @TempDir Path other) throws IOException {
    var inside = start(folder, "");
    var given = start(other, folder.resolve("file").toString());
    var elsewhere = start(other, folder + "2/file");
    try (var reaper = new Reaper(folder)) {
      assertThat(inside.isAlive() && given.isAlive()).isTrue();
      reaper.reap();
      Await.until(
          "both to be killed",
          Duration.ofSeconds(20),
          () -> !inside.isAlive() && !given.isAlive(),
          () -> "");
      assertThat(elsewhere.isAlive()).isTrue();
    } finally {
      elsewhere.destroyForcibly();
    }
  }

  /** Waits for a line that never comes. */
  private static Process start(Path place, String argument) throws IOException {
    return new ProcessBuilder("bash", "-c", "read -r", argument).directory(place.toFile()).start();
  }
}
