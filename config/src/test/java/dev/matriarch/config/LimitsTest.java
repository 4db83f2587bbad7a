package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.yaml.Limits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class LimitsTest {
  private static final String FILE =
      """
      scope: main
      name: a
      cluster: {members: {a: 10.0.0.1}, data_dir: /var/lib/a}
      restapi: {listen: 10.0.0.1:8008}
      """;

  @TempDir private Path directory;

  static Stream<Arguments> beyondALimit() {
    return Stream.of(
        Arguments.of("10000 values", "tags:\n  a0: &a0 [x,x]\n" + chain(24, "[*a%1$d,*a%1$d]")),
        Arguments.of(
            "10000 values", "tags:\n  a0: &a0 {x: 1}\n" + chain(14, "{<<: [*a%1$d,*a%1$d]}")),
        Arguments.of("10000 values", "x: [" + "x,".repeat(200_000) + "]"),
        Arguments.of("32 levels", "tags:\n  a0: &a0 [x]\n" + chain(40, "[*a%d]")),
        Arguments.of("32 levels", "x: " + "[".repeat(100_000)),
        Arguments.of("512 kB", "x: &x " + "x".repeat(100_000) + "\ny: [" + "*x,".repeat(9) + "]"),
        Arguments.of("512 kB", "#" + "x".repeat(Limits.YAML_BYTES)),
        Arguments.of("300 characters", "x".repeat(301) + ": 1"),
        Arguments.of("limit is 16384", "tags: {a: " + "x".repeat(Limits.TAGS_BYTES) + "}"),
        Arguments.of("limit is 61440", "bootstrap: {dcs: {a: " + "x".repeat(70_000) + "}}"),
        Arguments.of("Unicode", "tags: {a: \"\\ud800\"}"));
  }

  private static String chain(int links, String value) {
    return IntStream.range(0, links)
        .mapToObj(it -> "  a%1$d: &a%1$d %2$s\n".formatted(it + 1, value.formatted(it)))
        .collect(Collectors.joining());
  }

  @ParameterizedTest(name = "{index}: {0}")
  @MethodSource
  void beyondALimit(String limit, String more) {
    assertThat(Loading.problems(FILE + more))
        .singleElement()
        .satisfies(it -> assertThat(it.format()).contains(limit));
  }

  @Test
  void aFileNearTheLimitsIsLoaded() {
    var lines = "  - host all all 10.0.0.0/8 scram-sha-256 # note\n".repeat(Limits.VALUES - 100);
    var loaded = Loading.loaded(SettingsLoader.parse(FILE + "bootstrap:\n pg_hba:\n" + lines));
    assertThat(loaded.settings().bootstrap().pgHba()).hasSize(Limits.VALUES - 100);
  }

  @Test
  void anEndlessFileIsNotReadToItsEnd() {
    assertThat(problems(Path.of("/dev/zero"))).contains("larger than the limit of 512 kB");
  }

  @Test
  void theFilesOfADirectoryCountTogether() throws IOException {
    Files.writeString(directory.resolve("1.yml"), FILE + "x: [" + "x,".repeat(6000) + "]");
    Files.writeString(directory.resolve("2.yml"), "y: [" + "y,".repeat(6000) + "]");
    assertThat(problems(directory)).contains("2.yml", "10000 values");
    Files.writeString(directory.resolve("2.yml"), "#\n".repeat(Limits.YAML_BYTES / 2));
    assertThat(problems(directory)).contains("512 kB");
  }

  @Test
  void theManualStatesEachLimit() throws IOException {
    var page = Files.readString(Path.of("../docs/reference/configuration-file.md"));
    assertThat(page.substring(page.indexOf("\n## Limits\n")))
        .contains(
            "| %d kB |".formatted(Limits.YAML_BYTES / 1024),
            "| %d kB |".formatted(Limits.REQUEST_BYTES / 1024),
            "| %d kB |".formatted(Limits.SETTINGS_BYTES / 1024),
            "| %d kB |".formatted(Limits.TAGS_BYTES / 1024),
            "| %d |".formatted(Limits.VALUES),
            "| %d levels |".formatted(Limits.DEPTH),
            "| %d characters |".formatted(Limits.KEY_LENGTH),
            "| %d characters |".formatted(Limits.NUMBER_LENGTH));
  }

  private static String problems(Path path) {
    return SettingsLoader.load(path) instanceof SettingsResult.Invalid(var problems, _)
        ? problems.toString()
        : "";
  }
}
