package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** In a JVM with the launcher's flags. */
final class HeapTargetTest {
  /** Prints the heap's size in MB: the largest under steady garbage, and the last after a peak. */
  static final class Load {
    private Load() {}

    static void main() {
      var target = new HeapTarget();
      var live = new ArrayDeque<byte[]>();
      var largest = 0L;
      for (var i = 0; i < 20_000; i++) {
        live.add(new byte[10_000]);
        if (live.size() > 1500) {
          live.remove();
        }
        target.check();
        largest = Math.max(largest, Runtime.getRuntime().totalMemory());
      }
      IntStream.range(0, 20_000).forEach(_ -> live.add(new byte[10_000]));
      target.check();
      live.clear();
      IntStream.range(0, 100).forEach(_ -> target.check());
      System.out.println(largest >> 20);
      System.out.println(Runtime.getRuntime().totalMemory() >> 20);
    }
  }

  @Test
  void theHeapGrowsOnlyForLiveDataAndShrinksAgain() throws Exception {
    var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    Files.readAllLines(Path.of("../deploy/src/main/dist/bin/matriarch")).stream()
        .takeWhile(it -> !it.equals(")"))
        .filter(it -> it.startsWith("  -"))
        .forEach(it -> command.addAll(List.of(it.strip().split(" ", -1))));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Load.class.getName()));

    var load = new ProcessBuilder(command).start();

    assertThat(load.inputReader().lines()).hasSize(2).allMatch(it -> Integer.parseInt(it) < 50);
    assertThat(load.waitFor()).isZero();
  }
}
