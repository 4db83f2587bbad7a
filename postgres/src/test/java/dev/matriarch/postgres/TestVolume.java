package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file system in memory. The test is skipped if it may not mount one. */
public record TestVolume(Path directory) implements AutoCloseable {
  public static TestVolume mount(Path directory, String size) throws IOException {
    Files.createDirectories(directory);
    assumeThat(
            run(
                "mount",
                "-t",
                "tmpfs",
                "-o",
                "mode=700,size=" + size,
                "tmpfs",
                directory.toString()))
        .as("mounting needs root")
        .isZero();
    return new TestVolume(directory);
  }

  @Override
  public void close() throws IOException {
    assertThat(run("umount", "--lazy", directory.toString())).isZero();
  }

  private static int run(String... argv) throws IOException {
    return new ProcessBuilder(argv).start().onExit().join().exitValue();
  }
}
