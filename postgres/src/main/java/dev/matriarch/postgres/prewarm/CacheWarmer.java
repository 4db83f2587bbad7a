package dev.matriarch.postgres.prewarm;

import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.protocol.prewarm.Evictions;
import dev.matriarch.protocol.status.failover.Warmth;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps hot blocks in a standby's page cache. One task at a time runs the rounds; any thread may
 * ask for the state.
 */
public final class CacheWarmer {
  private static final Logger LOG = LoggerFactory.getLogger(CacheWarmer.class);

  /** Some hosts reclaim a page that has been idle for ten seconds. */
  private static final Duration ROUND_MIN = Duration.ofMillis(5800);

  private static final Duration ROUND_MAX = Duration.ofMinutes(5);

  /** A round lasts this many times as long as touching the blocks, which limits the CPU time. */
  private static final int ROUND_PER_TOUCH = 15;

  private final Path dataDir;
  private final HostMemory memory;

  private Optional<WarmSet> set = Optional.empty();
  private Warmth expected = new Warmth(0, 0, 0);
  private Evictions evictions = Evictions.NONE;
  private Duration lastTouch = Duration.ZERO;
  private Duration batchAt = Duration.ZERO;
  private volatile Optional<Warmth> warmth = Optional.empty();
  private volatile Duration dueAt = Duration.ZERO;

  public CacheWarmer(Path dataDir, HostMemory memory) {
    this.dataDir = dataDir;
    this.memory = memory;
  }

  /** Empty before the first round, and after one that failed. */
  public Optional<Warmth> warmth() {
    return warmth;
  }

  public boolean isDue(Duration now) {
    return now.compareTo(dueAt) >= 0;
  }

  /**
   * Touches what is cached, then reads what is missing, at most until the next round is due.
   *
   * @param rate in bytes per second
   * @param mayRead is asked before each read
   */
  public void round(HotBlocks list, long rate, BooleanSupplier mayRead)
      throws IOException, InterruptedException {
    try {
      var current = retain(list, rate);
      batchAt = HostClock.now();
      if (report(mayRead)) {
        current.read(bytes -> {
          expected = expected.afterReading(bytes);
          Thread.sleep(
              batchAt.plus(Duration.ofSeconds(bytes).dividedBy(rate)).minus(HostClock.now()));
          batchAt = HostClock.now();
          return report(mayRead) && !isDue(batchAt);
        });
      }
    } catch (IOException | RuntimeException e) {
      set = Optional.empty();
      warmth = Optional.empty();
      throw e;
    }
  }

  /** Returns whether there is something to read now. */
  private boolean report(BooleanSupplier mayRead) {
    var reads = mayRead.getAsBoolean() && evictions.allowReading(batchAt);
    warmth = Optional.of(reads ? expected : expected.withNothingPending());
    return reads && expected.pendingBytes() > 0;
  }

  private WarmSet retain(HotBlocks list, long rate) throws IOException, InterruptedException {
    var began = HostClock.now();
    dueAt = began.plus(ROUND_MIN);
    if (set.isPresent()) {
      var found = set.get().retain();
      var before = evictions;
      evictions = evictions.after(expected, found, rate, began);
      expected = found;
      if (before.allowReading(began) && !evictions.allowReading(began)) {
        LOG.info(
            "prewarming is suspended for {} s: this host keeps evicting the data from its page"
                + " cache",
            evictions.until().minus(began).toSeconds());
      }
      // One slow pass on a busy host must not let the pages go idle.
      var touch = HostClock.now().minus(began);
      var length = Math.min(touch.toNanos(), lastTouch.toNanos()) * ROUND_PER_TOUCH;
      lastTouch = touch;
      dueAt = began.plusNanos(Math.clamp(length, ROUND_MIN.toNanos(), ROUND_MAX.toNanos()));
    }
    if (set.filter(it -> it.list().equals(list)).isEmpty()) {
      // The rest is left for WAL, and for the standby's own queries.
      set = Optional.of(new WarmSet(dataDir, list, Math.max(0, memory.available() / 4 * 3)));
      expected = set.get().retain();
    }
    return set.orElseThrow();
  }
}
