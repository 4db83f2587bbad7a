package dev.matriarch.simulator;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Leaves the processors to tests of other modules that run beside the simulator's, and have to be
 * in time.
 */
public final class Background implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) throws IOException, InterruptedException {
    // Of this thread alone, and of all that it starts from now on.
    var thread = Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName();
    new ProcessBuilder("renice", "-n", "19", "-p", String.valueOf(thread))
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }
}
