package dev.matriarch.app.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** What {@code deploy/fuzz} gives to Jazzer, which finds these methods by their names. */
public final class JazzerEntry {
  private static final Target TARGET =
      Objects.requireNonNull(Target.ALL.get(System.getProperty("fuzz.target")), "no such target");

  private static final int CHUNK_BYTES = 1 << 20;

  /** Jazzer cannot start in the agent's heap: it gets a larger one, and this fills the rest. */
  private static final List<byte[]> BALLAST = new ArrayList<>();

  private JazzerEntry() {}

  /** Writes the samples into the corpus, and leaves as much heap free as an idle agent uses. */
  public static void fuzzerInitialize() throws IOException {
    var corpus = Path.of(System.getProperty("fuzz.corpus"));
    var samples = TARGET.samples();
    for (var number = 0; number < samples.size(); number++) {
      Files.writeString(corpus.resolve("sample-" + number), samples.get(number));
    }
    var memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    var heap = memory.getHeapMemoryUsage();
    var chunks = (heap.getMax() - heap.getUsed()) / CHUNK_BYTES - Long.getLong("fuzz.heap.mb");
    while (BALLAST.size() < chunks) {
      BALLAST.add(new byte[CHUNK_BYTES]);
    }
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    TARGET.check(new String(input, UTF_8));
  }
}
