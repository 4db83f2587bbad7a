package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Simulates lxcfs, where {@code /proc/uptime} shows the container's uptime; here it starts at 100
 * s. Only one thread and the processes that it starts see this file.
 */
final class ContainerClock implements AutoCloseable {
  private static final int CLONE_NEWNS = 0x20000;

  /**
   * Updates the file in place, so that readers never see a partial value. This process must run on
   * time.
   */
  private static final String WRITER =
      """
      exec {never}<> <(:)
      read -r up _ < /proc/uptime
      begin=$(( 10#${up/./} - 10000 ))
      while kill -0 "$PPID" && read -r up _ < /proc/uptime; do
        age=$(( 10#${up/./} - begin ))
        printf '%07d.%02d 0.00\\n' $(( age / 100 )) $(( age % 100 )) 1<> "$0"
        read -r -t 0.003 -u "$never"
      done
      """;

  private final Path file;
  private final Process writer;

  ContainerClock(Path file) throws IOException {
    this.file = Files.writeString(file, "0000100.00 0.00\n");
    writer = new ProcessBuilder("bash", "-c", WRITER, file.toString()).inheritIO().start();
    try {
      TestInstance.run(Optional.empty(), "chrt", "--rr", "--pid", "1", Long.toString(writer.pid()));
    } catch (AssertionError | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Stops the clock at this value. */
  void show(String text) throws IOException {
    close();
    // The guardian may read at any moment: it must never find the file empty.
    try (var open = FileChannel.open(file, StandardOpenOption.WRITE)) {
      open.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)));
      open.truncate(text.length());
    }
  }

  /** Runs something in the container. */
  <T> T inside(Callable<T> work) throws Exception {
    var result = new CompletableFuture<T>();
    Thread.ofPlatform()
        .start(() -> {
          try {
            assertThat((int) unshare().invokeExact(CLONE_NEWNS)).isZero();
            TestInstance.run(Optional.empty(), "mount", "--make-rprivate", "/");
            TestInstance.run(Optional.empty(), "mount", "--bind", file.toString(), "/proc/uptime");
            result.complete(work.call());
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        });
    return result.get(30, TimeUnit.SECONDS);
  }

  @SuppressWarnings("restricted")
  private static MethodHandle unshare() {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow("unshare"),
        FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
  }

  @Override
  public void close() {
    writer.destroyForcibly().onExit().join();
  }
}
