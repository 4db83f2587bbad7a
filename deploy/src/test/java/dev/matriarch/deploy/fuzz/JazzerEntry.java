package dev.matriarch.deploy.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** What {@code deploy/fuzz} gives to Jazzer, which finds these methods by their names. */
public final class JazzerEntry {
  private static final Target TARGET =
      Objects.requireNonNull(Target.ALL.get(System.getProperty("fuzz.target")), "no such target");

  private JazzerEntry() {}

  /** Writes the samples into the corpus. */
  public static void fuzzerInitialize() throws IOException {
    var corpus = Path.of(System.getProperty("fuzz.corpus"));
    var samples = TARGET.samples();
    for (var number = 0; number < samples.size(); number++) {
      Files.writeString(corpus.resolve("sample-" + number), samples.get(number));
    }
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    TARGET.check(new String(input, UTF_8));
  }
}
