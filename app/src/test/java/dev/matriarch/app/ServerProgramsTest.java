package dev.matriarch.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which PostgreSQL the demo selects, with fake binaries on the PATH. */
final class ServerProgramsTest {
  @TempDir private Path folder = Path.of("");

  private record Ended(int status, String output) {}

  private Ended run(String... command) throws IOException, InterruptedException {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().merge("PATH", folder + ":", (path, ours) -> ours + path);
    var process = builder.start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Ended(process.waitFor(), output.strip());
  }

  private String find(String version, String major) throws IOException, InterruptedException {
    for (var name : List.of("postgres", "initdb", "pg_basebackup", "pg_rewind")) {
      var program = folder.resolve(name);
      Files.writeString(program, "#!/bin/sh\necho 'postgres (PostgreSQL) " + version + "'\n");
      assertThat(program.toFile().setExecutable(true)).isTrue();
    }
    var script =
        "source ../deploy/src/main/dist/libexec/server-programs.sh; server_programs " + major;
    return run("bash", "-c", script).output();
  }

  @Test
  void aBetaIsNotTakenAndItsFinalReleaseIs() throws Exception {
    assertThat(find("19beta1 (Debian 19~beta1-1)", "19")).isNotEqualTo(folder.toString());
    assertThat(find("19.0 (Debian 19.0-1)", "19")).isEqualTo(folder.toString());
    assertThat(find("19.0", "")).isEqualTo(folder.toString());
  }

  @Test
  void anotherVersionThanTheOneAskedForIsNotTaken() throws Exception {
    assertThat(find("16.9", "13")).isNotEqualTo(folder.toString());
    assertThat(find("12.22", "")).isNotEqualTo(folder.toString());
  }

  @Test
  void theDemoRefusesAVersionThatItCannotRunBeforeItDoesAnything() throws Exception {
    var refused = run("../deploy/demo", "--postgresql", "12");

    assertThat(refused)
        .isEqualTo(new Ended(2, "error: --postgresql requires a major version from 13 to 19"));
  }
}
