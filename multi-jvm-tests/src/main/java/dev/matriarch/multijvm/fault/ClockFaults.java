package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Makes wall clocks jump with libfaketime, through one offset file per node. The monotonic clock is
 * unaffected, as when {@code date} or NTP steps the time.
 */
final class ClockFaults {
  private static final List<Path> LIBRARIES =
      List.of(
          Path.of("/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"),
          Path.of("/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1"),
          Path.of("/usr/lib64/faketime/libfaketimeMT.so.1"));

  /** The jump sizes: from less than a lease to more than a day. */
  private static final List<Duration> SIZES =
      List.of(
          Duration.ofSeconds(3), Duration.ofMinutes(1), Duration.ofHours(1), Duration.ofHours(25));

  private static final Path SHARED = Path.of("/dev/shm");
  private static final Pattern LEAVING = Pattern.compile("(?:sem\\.)?faketime_[a-z]+_(\\d+)");

  private final Map<String, Path> clocks = new LinkedHashMap<>();

  private ClockFaults() {}

  static Path library(List<Path> places) {
    return places.stream()
        .filter(Files::exists)
        .findFirst()
        .orElseThrow(() ->
            new MissingTool("no libfaketime", "apt-get install faketime", FaultKind::needsClock));
  }

  /**
   * Preloads libfaketime into all processes that the nodes start from now on.
   *
   * @throws MissingTool without libfaketime
   */
  static ClockFaults of(TestCluster cluster) {
    var faults = new ClockFaults();
    var library = library(LIBRARIES);
    cluster.nodes().forEach(it -> faults.prepare(cluster, it, library));
    cluster.whenItEnds(() -> {}, ClockFaults::tidy);
    return faults;
  }

  /**
   * Deletes the shared memory files that libfaketime leaves when a process is killed. They are
   * named by pid. If a new agent reused that pid, its PostgreSQL, which runs as another user, could
   * not start.
   */
  private static void tidy() {
    for (var file : UncheckedFiles.list(SHARED)) {
      var owner = LEAVING.matcher(file.getFileName().toString());
      if (owner.matches() && !OsProcess.isAlive(Long.parseLong(owner.group(1)))) {
        // Another test run may delete it at the same time.
        var _ = file.toFile().delete();
      }
    }
  }

  /** For a cluster without clock faults. */
  static ClockFaults none() {
    return new ClockFaults();
  }

  private void prepare(TestCluster cluster, JvmNode node, Path library) {
    var file = cluster.folder().resolve(node.name() + ".clock");
    clocks.put(node.name(), file);
    set(file, Duration.ZERO);
    node.beforeStart(ClockFaults::tidy);
    Map.of(
            "LD_PRELOAD", library.toString(),
            "FAKETIME_TIMESTAMP_FILE", file.toString(),
            "FAKETIME_CACHE_DURATION", "1",
            "FAKETIME_DONT_FAKE_MONOTONIC", "1",
            // Without it timed waits of Java return at once.
            "FAKETIME_FORCE_MONOTONIC_FIX", "0",
            // Otherwise stat() takes a shared lock, which is never released if the process is
            // killed.
            "NO_FAKE_STAT", "1",
            "FAKETIME_DONT_RESET", "1")
        .forEach(node::setEnvironment);
  }

  FaultOutcome jump(Fault.Jump jump, JvmNode node, long chance) {
    var file = Objects.requireNonNull(clocks.get(node.name()));
    var size = SIZES.get(Math.floorMod(chance, SIZES.size()));
    var offset =
        switch (jump) {
          case FORWARD -> size;
          case BACK -> size.negated();
        };
    set(file, offset);
    return new FaultOutcome.Done(
        Optional.of(node.name()),
        "%s by %s".formatted(node, offset),
        offset,
        false,
        () -> set(file, Duration.ZERO));
  }

  private static void set(Path file, Duration offset) {
    try {
      var next = file.resolveSibling(file.getFileName() + ".new");
      Files.writeString(next, "%+d%n".formatted(offset.toSeconds()));
      Files.setPosixFilePermissions(next, PosixFilePermissions.fromString("rw-r--r--"));
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
