package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AcceptedParametersTest {
  private static final Map<String, String> WRONG = Map.of("work_mem", "8M", "port", "5433");

  @TempDir private Path directory;
  private final AcceptedParameters accepted = new AcceptedParameters();

  /** A wrapper around the postgres binary that counts its invocations. */
  private PgBinaries counted() throws IOException {
    var real = TestPrograms.BINARIES;
    var program = directory.resolve("postgres");
    Files.writeString(
        program,
        "#!/bin/sh\necho run >> %s/runs\nexec %s \"$@\"\n"
            .formatted(directory, real.program("postgres")));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    return new PgBinaries(directory, real.version());
  }

  private long runs() throws IOException {
    return Files.readAllLines(directory.resolve("runs")).size();
  }

  @Test
  void theTrialIsRepeatedOnlyWhenTheSettingsOrTheBinaryChange() throws IOException {
    var binaries = counted();

    assertThat(accepted.of(binaries, new TreeMap<>(WRONG), Map::of))
        .containsOnly(Map.entry("port", "5433"));
    var first = runs();
    assertThat(accepted.of(binaries, new TreeMap<>(WRONG), Map::of)).hasSize(1);
    assertThat(runs()).as("a start after a crash does not wait").isEqualTo(first);

    Files.setLastModifiedTime(directory.resolve("postgres"), FileTime.fromMillis(1));
    assertThat(accepted.of(binaries, new TreeMap<>(WRONG), Map::of)).hasSize(1);
    assertThat(runs()).as("another version may know it").isEqualTo(2 * first);

    var program = directory.resolve("postgres");
    Files.move(program, directory.resolve("aside"));
    assertThat(
            accepted.of(binaries, new TreeMap<>(Map.of("work_mem", "8M", "port", "5434")), Map::of))
        .as("it does not answer, and has refused that before")
        .containsOnlyKeys("port");
    Files.move(directory.resolve("aside"), program);

    var right = Map.of("work_mem", "8MB", "port", "5433");
    assertThat(accepted.of(binaries, new TreeMap<>(right), Map::of)).isEqualTo(right);
  }

  @Test
  void aChangeOfRoleNeedsNoTrial() throws IOException {
    var binaries = counted();
    var roles = List.of(Map.of("work_mem", "8MB"), Map.of("work_mem", "9MB"));
    roles.forEach(it -> accepted.of(binaries, new TreeMap<>(it), Map::of));
    var first = runs();

    roles.forEach(
        it -> assertThat(accepted.of(binaries, new TreeMap<>(it), Map::of)).isEqualTo(it));

    assertThat(runs()).isEqualTo(first);
  }
}
