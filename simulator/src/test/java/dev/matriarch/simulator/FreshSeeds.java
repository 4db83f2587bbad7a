package dev.matriarch.simulator;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Seeds that no build has walked before: fixed ones stay green while the rules rot. The commit
 * draws them, so that a failure can be seen again; without one the clock does.
 */
public final class FreshSeeds {
  private static final int DIGITS = 10;
  private static final int HEXADECIMAL = 16;

  private FreshSeeds() {}

  /** The first of so many. */
  public static long first(int many) throws IOException, InterruptedException {
    return commit().orElseGet(System::currentTimeMillis) * many;
  }

  private static Optional<Long> commit() throws IOException, InterruptedException {
    var git = new ProcessBuilder("git", "rev-parse", "HEAD").redirectErrorStream(true).start();
    var said = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
    return git.waitFor() == 0
        ? Optional.of(Long.parseLong(said.substring(0, DIGITS), HEXADECIMAL))
        : Optional.empty();
  }
}
