package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.OsProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A table of which a scattered part is read, in runs of 64 kB. It has one row on each page, so it
 * is loaded with little WAL.
 */
public record LargeTable(int megabytes, int hotMegabytes) {
  public static final String QUERY = "SELECT count(padding) FROM items WHERE id = ANY (?)";
  private static final int PAGES_PER_MEGABYTE = 128;
  private static final int RUN_PAGES = 8;
  private static final Duration REPLAY = Duration.ofMinutes(10);

  public int hotPages() {
    return hotMegabytes * PAGES_PER_MEGABYTE;
  }

  /** Random keys for {@link #QUERY}. */
  public int[] hotKeys(int count) {
    return IntStream.generate(this::anyHotKey).limit(count).toArray();
  }

  private int anyHotKey() {
    var spread = megabytes / hotMegabytes;
    var page = ThreadLocalRandom.current().nextInt(hotPages());
    var run = page / RUN_PAGES;
    return (run * spread + new SplittableRandom(run).nextInt(spread)) * RUN_PAGES
        + page % RUN_PAGES;
  }

  /** Returns when all members have it. Frozen rows keep readers from writing the pages again. */
  public void create(TestCluster cluster, JvmNode primary) {
    primary.executeSlow(
        """
        CREATE TABLE items (id int PRIMARY KEY, padding text DEFAULT repeat('x', 400))
          WITH (fillfactor = 10, autovacuum_enabled = off);
        COPY items (id) FROM PROGRAM 'seq 0 %d' (FREEZE)
        """
            .formatted(megabytes * PAGES_PER_MEGABYTE - 1),
        "CHECKPOINT");
    for (var node : cluster.others(primary)) {
      cluster.await(
          "the table on " + node,
          REPLAY,
          () -> node.tryQuery("SELECT to_regclass('items')").isPresent());
    }
  }

  /** Removes the table from one member's page cache. Only clean pages can be removed. */
  public static void evict(JvmNode node) {
    node.executeSlow("CHECKPOINT");
    var first =
        node.dataDir().resolve(node.query("SELECT pg_relation_filepath('items')").getFirst());
    Stream.iterate(0, it -> it + 1)
        .map(it -> it == 0 ? first : Path.of(first + "." + it))
        .takeWhile(Files::exists)
        .forEach(it ->
            OsProcess.require(
                List.of("dd", "of=" + it, "oflag=nocache", "conv=notrunc,fdatasync", "count=0")));
  }
}
