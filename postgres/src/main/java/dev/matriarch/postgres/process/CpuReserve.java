package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.CpuAffinity;
import dev.matriarch.postgres.os.ProcessId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one CPU usable for an agent without CPU priority. The agent needs a tenth of a CPU, and
 * gets a hundredth beside 150 busy sessions. During such an overload only a few of them may run on
 * the last CPU, which they keep busy.
 *
 * <p>A nice value for PostgreSQL would not do: with autogroups (sched(7)) it has no effect, and it
 * cannot be undone without privileges.
 */
public final class CpuReserve {
  private static final Logger LOG = LoggerFactory.getLogger(CpuReserve.class);
  private static final Duration CHECK_EVERY = Duration.ofMillis(500);
  private static final Duration LATE = Duration.ofMillis(30);
  private static final int OVERLOAD_PER_CPU = 8;
  private static final int SHARING = 3;
  private static final int WARM_UP_CALLS = 300;

  private CpuReserve() {}

  /** Runs for the life of the agent. */
  public static void maintain(Path dataDir) {
    // A starved agent would take many seconds to link and compile these calls.
    for (var i = 0; i < WARM_UP_CALLS; i++) {
      CpuAffinity.set(0, CpuAffinity.of(0));
    }
    var cpus = CpuAffinity.of(0).cardinality();
    // A previous agent may have ended during an overload.
    var isReserved = adjust(dataDir, isHostOverloaded(cpus));
    if (cpus <= 1) {
      return;
    }
    while (true) {
      var due = System.nanoTime() + CHECK_EVERY.toNanos();
      LockSupport.parkNanos(CHECK_EVERY.toNanos());
      if (isReserved) {
        isReserved = adjust(dataDir, false);
      } else if (System.nanoTime() - due > LATE.toNanos() && isHostOverloaded(cpus)) {
        isReserved = adjust(dataDir, true);
        if (isReserved) {
          LOG.info(
              "the host is overloaded; keeping most busy sessions off one CPU until that ends");
        }
      }
    }
  }

  private static boolean isHostOverloaded(int cpus) {
    try {
      var load = Files.readString(Path.of("/proc/loadavg"));
      var end = load.indexOf('/');
      return Integer.parseInt(load, load.lastIndexOf(' ', end) + 1, end, 10)
          > OVERLOAD_PER_CPU * cpus;
    } catch (IOException e) {
      return true; // the server's own processes decide
    }
  }

  private static boolean adjust(Path dataDir, boolean isStarved) {
    return RunningPostmaster.find(dataDir).map(it -> adjust(it.process(), isStarved)).orElse(false);
  }

  /**
   * Restricts the busy children of an overloaded server, except for the oldest, and releases all
   * others.
   *
   * @param isStarved all children are restricted first, because finding the busy ones takes too
   *     much CPU time
   * @return whether any remain restricted
   */
  static boolean adjust(ProcessId postmaster, boolean isStarved) {
    var all = CpuAffinity.of(postmaster.pid());
    if (all.cardinality() < 2) {
      return false;
    }
    if (isStarved) {
      restrict(postmaster, all, _ -> true);
    }
    var busy =
        ServerProcesses.children(postmaster).stream()
            .filter(ProcessId::isRunnable)
            .map(ProcessId::pid)
            .toList();
    var excess =
        busy.size() > OVERLOAD_PER_CPU * all.cardinality()
            ? Set.copyOf(busy.subList(SHARING, busy.size()))
            : Set.<Integer>of();
    restrict(postmaster, all, excess::contains);
    return !excess.isEmpty();
  }

  /** Leaves a process alone if the operator has given it other CPUs. */
  private static void restrict(ProcessId postmaster, BitSet all, IntPredicate isRestricted) {
    var fewer = all.get(0, all.length() - 1);
    try {
      var owner =
          (int)
              Files.getAttribute(Path.of("/proc", Integer.toString(postmaster.pid())), "unix:uid");
      var children = ServerProcesses.childPids(postmaster);
      CpuAffinity.asUser(
          owner,
          () -> {
            for (var pid : children) {
              var restricts = isRestricted.test(pid);
              if (CpuAffinity.of(pid).equals(restricts ? all : fewer)) {
                CpuAffinity.set(pid, restricts ? fewer : all);
              }
            }
          });
    } catch (IOException e) {
      LOG.debug("the postmaster has exited", e);
    }
  }
}
