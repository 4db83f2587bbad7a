package dev.matriarch.multijvm.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Kills a cluster's processes if this JVM dies without running its shutdown hooks. They would
 * otherwise disturb later tests.
 */
public final class Reaper implements AutoCloseable {
  /**
   * Waits for the end of its input, which comes when this JVM exits, then kills twice to catch new
   * forks. The directory is passed in the environment, because as an argument it would make the
   * script match itself.
   */
  private static final String SCRIPT =
      """
      cat
      for round in 1 2; do
        for process in /proc/[0-9]*; do
          place=$(readlink "$process/cwd")
          arguments=$(tr '\\0' ' ' <"$process/cmdline")
          case $place/$arguments in
            "$FOLDER"/* | *"$FOLDER"/*) kill -KILL "${process#/proc/}" ;;
          esac
        done
        sleep 1
      done
      """;

  private final Process process;

  /**
   * Starts the watching process.
   *
   * @param folder as for {@link OsProcess#of}
   */
  public Reaper(Path folder) {
    // In its own session, so that it survives a signal to this JVM's process group.
    var command = new ProcessBuilder("setsid", "bash", "-c", SCRIPT);
    command.environment().put("FOLDER", folder.toString());
    command.directory(Path.of("/").toFile());
    try {
      process =
          command
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot watch over " + folder, e);
    }
  }

  /** Triggers the cleanup now, as if this JVM had exited. */
  void reap() throws IOException {
    process.getOutputStream().close();
  }

  /** Ends it without killing anything. */
  @Override
  public void close() {
    process.destroyForcibly();
  }
}
