package dev.matriarch.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The table of releases. These tests need no Git history, which a source archive lacks. */
class ReleasesTest {
  @Test
  void eachRowHasAVersionAndAFullCommitAndTheNewestIsLast() throws IOException {
    assertThat(rows()).isNotEmpty().allMatch(it -> it.matches("\\d+\\.\\d+\\.\\d+ +[0-9a-f]{40}"));
    assertThat(versions())
        .doesNotHaveDuplicates()
        .isSortedAccordingTo(Comparator.comparing(ReleasesTest::numbers, Arrays::compare));
  }

  @Test
  void anUnknownVersionIsRefusedWithTheKnownOnes() throws IOException, InterruptedException {
    var script = new ProcessBuilder("lib/release.sh", "0.4").redirectErrorStream(true).start();
    assertThat(new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("no release \"0.4\"", String.join(" ", versions()));
    assertThat(script.waitFor()).isEqualTo(2);
  }

  private static int[] numbers(String version) {
    return Stream.of(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
  }

  private static List<String> versions() throws IOException {
    return rows().stream().map(it -> it.split(" ", 2)[0]).toList();
  }

  private static List<String> rows() throws IOException {
    return Files.readAllLines(Path.of("releases.txt")).stream()
        .filter(it -> !it.startsWith("#"))
        .toList();
  }
}
