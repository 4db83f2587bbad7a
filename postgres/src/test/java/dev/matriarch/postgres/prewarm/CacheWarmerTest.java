package dev.matriarch.postgres.prewarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.protocol.status.failover.Warmth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On real files and the kernel's page cache. */
@Tag("postgres")
class CacheWarmerTest {
  private static final int BLOCK = 8192;
  private static final int BLOCKS = 512;
  private static final long HOT = 128L * BLOCK;
  private static final long FAST = 1L << 30;
  private static final String TABLE = "base/5/100";

  @TempDir Path root;
  private final BitSet scattered = new BitSet();
  private CacheWarmer warmer;
  private HotBlocks list;

  @BeforeEach
  void createColdTable() throws IOException {
    assumeFalse(Files.getFileStore(root).type().equals("tmpfs"), "tmpfs evicts nothing");
    Files.createDirectories(root.resolve("base/5"));
    Files.write(root.resolve(TABLE), new byte[BLOCKS * BLOCK]);
    evict(root.resolve(TABLE));
    for (var block = 0; block < BLOCKS; block += 8) {
      scattered.set(block, block + 2);
    }
    list = listOf(TABLE);
    warmer = new CacheWarmer(root, HostMemory.OWN);
  }

  static void evict(Path file) {
    TestInstance.run(Optional.empty(), "sync", file.toString());
    TestInstance.run(Optional.empty(), "dd", "if=" + file, "iflag=nocache", "count=0");
  }

  private HotBlocks listOf(String path) throws IOException {
    var builder = new HotBlocks.Builder(BLOCK);
    builder.add(path, scattered);
    return builder.build();
  }

  private BitSet resident() throws IOException {
    try (var file = new CachedFile(root.resolve(TABLE), BLOCK)) {
      return file.resident();
    }
  }

  @Test
  void onlyTheHotBlocksAreReadAndNoFasterThanTheRate() throws Exception {
    var began = HostClock.now();
    warmer.round(list, 2 * HOT, () -> true);
    assertThat(HostClock.now().minus(began)).isGreaterThanOrEqualTo(Duration.ofMillis(500));
    assertThat(resident()).isEqualTo(scattered);
    assertThat(warmer.warmth()).contains(new Warmth(HOT, HOT, 0));
  }

  @Test
  void nothingIsReadOrPendingWhileTheDiskIsNeeded() throws Exception {
    warmer.round(list, FAST, () -> false);
    assertThat(resident().cardinality()).isZero();
    assertThat(warmer.warmth()).contains(new Warmth(HOT, 0, 0));
  }

  @Test
  void withLittleMemoryTheStartOfTheListIsRead() throws Exception {
    Files.writeString(
        Files.createDirectory(root.resolve("proc")).resolve("meminfo"), "MemAvailable: 1024 kB\n");
    warmer = new CacheWarmer(root, new HostMemory(root));
    warmer.round(list, FAST, () -> true);
    assertThat(resident()).isEqualTo(scattered.get(0, BLOCKS / 4 * 3));
    assertThat(warmer.warmth()).contains(new Warmth(HOT, HOT / 4 * 3, 0));
  }

  @Test
  void evictedBlocksAreReadAgainButNotInALoop() throws Exception {
    for (var round = 0; round < 3; round++) {
      warmer.round(listOf(TABLE), FAST, () -> true);
      assertThat(resident()).isEqualTo(scattered);
      evict(root.resolve(TABLE));
    }
    warmer.round(listOf(TABLE), FAST, () -> true);
    assertThat(resident().cardinality()).isZero();
    assertThat(warmer.warmth()).contains(new Warmth(HOT, 0, 0));
  }

  @Test
  void aTableMayBeTruncatedWhileItIsReadAndThenDropped() throws Exception {
    var set = new WarmSet(root, list, FAST);
    set.read(_ -> {
      TestInstance.run(
          Optional.empty(), "truncate", "--size=" + BLOCK, root.resolve(TABLE).toString());
      return true;
    });
    assertThat(set.retain()).isEqualTo(new Warmth(BLOCK, BLOCK, 0));
    Files.delete(root.resolve(TABLE));
    assertThat(set.retain()).isEqualTo(new Warmth(0, 0, 0));
  }

  @Test
  void aDamagedListOrOneWithOtherFilesIsRejected() throws Exception {
    for (var bad :
        List.of(
            listOf("base/5/../5/100"),
            listOf("postgresql.conf"),
            new HotBlocks(list.part(0, 20)))) {
      assertThatThrownBy(() -> warmer.round(bad, FAST, () -> true)).isInstanceOf(IOException.class);
      assertThat(warmer.warmth()).isEmpty();
    }
    warmer.round(list, FAST, () -> true);
    assertThat(resident()).isEqualTo(scattered);
  }
}
