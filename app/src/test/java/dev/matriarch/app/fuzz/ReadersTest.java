package dev.matriarch.app.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The properties of each {@link Target}; {@code -Dreaders.seeds=N} tries more inputs. */
class ReadersTest {
  private static final int SEEDS = Integer.getInteger("readers.seeds", 500);
  private static final long STACK_BYTES = 512 * 1024;
  private static final int USUAL_ENTRIES = 100;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  static Set<String> targets() {
    return Target.ALL.keySet();
  }

  @ParameterizedTest
  @MethodSource("targets")
  void seededInputsKeepThePropertiesOnAStackOfTheAgentsSize(String name) throws Exception {
    var target = Objects.requireNonNull(Target.ALL.get(name));
    var samples = target.samples();
    var failures = new TreeMap<String, String>();
    Runnable all =
        () -> {
          for (var seed = 0; seed < SEEDS; seed++) {
            try {
              target.check(new Mutations(seed).of(samples));
            } catch (Exception | AssertionError | StackOverflowError e) {
              failures.putIfAbsent(place(e), "seed %d: %.300s%n".formatted(seed, e));
            }
          }
        };
    Thread.ofPlatform().stackSize(STACK_BYTES).start(all).join();
    assertThat(failures).isEmpty();
  }

  private static String place(Throwable failure) {
    return Stream.of(failure.getStackTrace())
        .filter(it -> it.getClassName().startsWith("dev.matriarch."))
        .limit(2)
        .toList()
        .toString();
  }

  /** A quadratic reader would take a hundred times as much. */
  @ParameterizedTest
  @MethodSource("targets")
  void tenTimesTheUsualSizeTakesAboutTenTimesTheMemoryAndTime(String name) throws Exception {
    var target = Objects.requireNonNull(Target.ALL.get(name));
    var usual = target.sized(USUAL_ENTRIES);
    var large = target.sized(10 * USUAL_ENTRIES);
    var small = new Cost(Long.MAX_VALUE, Long.MAX_VALUE);
    var big = small;
    // Take the best of several runs: the first ones load classes and are interpreted.
    for (var turn = 0; turn < 8; turn++) {
      small = small.least(Cost.of(target, usual));
      big = big.least(Cost.of(target, large));
    }
    assertThat(big.bytes()).as("allocated bytes").isLessThan(15 * small.bytes());
    assertThat(big.nanos()).as("CPU time").isLessThan(40 * small.nanos());
  }

  private record Cost(long bytes, long nanos) {
    static Cost of(Target target, String input) throws Exception {
      var bytes = THREADS.getCurrentThreadAllocatedBytes();
      var nanos = THREADS.getCurrentThreadCpuTime();
      target.check(input);
      return new Cost(
          THREADS.getCurrentThreadAllocatedBytes() - bytes,
          THREADS.getCurrentThreadCpuTime() - nanos);
    }

    Cost least(Cost other) {
      return new Cost(Math.min(bytes, other.bytes), Math.min(nanos, other.nanos));
    }
  }
}
