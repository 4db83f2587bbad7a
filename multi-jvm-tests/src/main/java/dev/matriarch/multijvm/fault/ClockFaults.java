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
 * Wall clocks that jump, by libfaketime: each node has a file that says how far its clock is off.
 * The monotonic clock is left alone, as it is by an operator's {@code date} or by NTP.
 */
final class ClockFaults {
  private static final List<Path> LIBRARIES =
      List.of(
          Path.of("/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"),
          Path.of("/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1"),
          Path.of("/usr/lib64/faketime/libfaketimeMT.so.1"));

  /** Less than a lease, more than one, and so much that time stamps of logs are of another day. */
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
   * Puts all that nodes start from now on under clocks that can jump.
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
   * What processes share is left by the first of them if it is killed; it bears its number. With
   * what a dead one has left under the number that an agent gets next that agent would share
   * nothing, and its servers, which are another user's, could not start.
   */
  private static void tidy() {
    for (var file : UncheckedFiles.list(SHARED)) {
      var owner = LEAVING.matcher(file.getFileName().toString());
      if (owner.matches() && !OsProcess.lives(Long.parseLong(owner.group(1)))) {
        // Another test run may delete it at the same time.
        var _ = file.toFile().delete();
      }
    }
  }

  /** For a cluster with true clocks, which will not jump. */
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
            // Else who looks at a file holds a lock meanwhile, for ever if it is killed just then.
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
