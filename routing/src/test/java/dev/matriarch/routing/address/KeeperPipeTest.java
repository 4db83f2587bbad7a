package dev.matriarch.routing.address;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeeperPipeTest {
  private static final String ADDRESS = "fd00::9";

  @TempDir private Path folder = Path.of("");

  private RandomAccessFile startKeeper() throws IOException {
    var path = folder.resolve(ADDRESS);
    Files.deleteIfExists(path);
    new ProcessBuilder("mkfifo", path.toString()).start().onExit().join();
    return new RandomAccessFile(path.toFile(), "rw");
  }

  private static String read(RandomAccessFile keeper) throws IOException {
    var bytes = new byte[new FileInputStream(keeper.getFD()).available()];
    keeper.readFully(bytes);
    return new String(bytes, UTF_8);
  }

  @Test
  void repeatsALineOnceASecondAndNeverDelaysAChange() throws IOException {
    try (var keeper = startKeeper();
        var pipe = new KeeperPipe(folder, ADDRESS)) {
      pipe.tell("keep", Duration.ofMillis(0));
      pipe.tell("keep", Duration.ofMillis(1));
      pipe.tell("drop", Duration.ofMillis(2));
      pipe.tell("drop", Duration.ofMillis(1001));
      pipe.tell("drop", Duration.ofMillis(1002));
      assertThat(pipe.hasBacklog()).isTrue();
      assertThat(read(keeper)).isEqualTo("keep\ndrop\ndrop\n");
      assertThat(pipe.hasBacklog()).isFalse();
    }
  }

  @Test
  void reachesAKeeperThatStartsLateOrRestarts() throws IOException {
    try (var pipe = new KeeperPipe(folder, ADDRESS)) {
      pipe.tell("keep", Duration.ZERO);
      assertThat(pipe.probe())
          .contains(
              "Run `matriarch install` as root, or: systemctl enable --now"
                  + " matriarch-address@fd00::9");
      for (var line : new String[] {"keep", "drop"}) {
        try (var keeper = startKeeper()) {
          pipe.tell(line, Duration.ZERO);
          assertThat(read(keeper)).isEqualTo(line + "\n");
        }
      }
      assertThat(pipe.probe()).isPresent();
    }
  }

  @Test
  void doesNotBlockOnAFullPipeAndRetriesTheLine() throws IOException {
    try (var keeper = startKeeper();
        var pipe = new KeeperPipe(folder, ADDRESS)) {
      for (var n = 0; n < 2_000; n++) {
        pipe.tell("%01023d".formatted(n), Duration.ZERO);
      }
      pipe.tell("drop", Duration.ZERO);
      assertThat(read(keeper)).doesNotContain("drop");
      pipe.tell("drop", Duration.ZERO);
      assertThat(read(keeper)).isEqualTo("drop\n");
    }
  }
}
