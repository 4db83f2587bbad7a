package dev.matriarch.multijvm.planted;

import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs chaos with a planted bug, and again without it as a control. */
final class Trial {
  private static final Duration END = Duration.ofMinutes(1);

  private final Path root;
  private final Path reports;
  private final boolean control;
  private final boolean keep;
  private final Consumer<String> say;

  /** Caches the control run of each command line. */
  private final Map<List<String>, ChaosOutcome> without = new HashMap<>();

  /**
   * Creates a runner that can test several bugs in turn.
   *
   * @param control whether to repeat each run without the bug
   * @param keep whether to keep the patched source trees
   * @param say receives progress messages
   */
  Trial(Path root, Path reports, boolean control, boolean keep, Consumer<String> say) {
    this.root = root;
    this.reports = reports;
    this.control = control;
    this.keep = keep;
    this.say = say;
  }

  /** The result for one bug. */
  sealed interface Result {
    PlantedBug bug();

    /** The bug was detected, and the control run, if any, passed. */
    record Detected(PlantedBug bug, List<String> by, ChaosOutcome with) implements Result {}

    record Missed(PlantedBug bug, String why) implements Result {}
  }

  Result run(PlantedBug bug) throws IOException {
    Files.createDirectories(reports);
    var copy = new SourceTree(temporary(bug));
    var lastResort = new Thread(() -> end(copy), "end-trial");
    Runtime.getRuntime().addShutdownHook(lastResort);
    try {
      new SourceTree(root).copyTo(copy.root());
      var unfit = planted(bug, copy);
      if (unfit.isPresent()) {
        return new Result.Missed(bug, "its patch does not fit any more: " + unfit.get());
      }
      say.accept("%s: %s".formatted(bug.name(), bug.broken()));
      say.accept("%s: building in %s".formatted(bug.name(), copy.root()));
      var built = chaos(bug, copy.root(), List.of("--print", "1"), "build");
      return built.status() == 0
          ? judged(bug, copy)
          : new Result.Missed(bug, "it does not build: " + built.summary());
    } finally {
      if (removeHook(lastResort) && !keep) {
        copy.delete();
      }
    }
  }

  private static Optional<String> planted(PlantedBug bug, SourceTree copy) throws IOException {
    try {
      bug.patch().applyTo(copy.root());
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.of(e.toString());
    }
  }

  /**
   * Removes the shutdown hook. Returns false if the JVM is shutting down; the hook then cleans up.
   */
  private static boolean removeHook(Thread lastResort) {
    try {
      return Runtime.getRuntime().removeShutdownHook(lastResort);
    } catch (IllegalStateException ending) {
      return false;
    }
  }

  /** Cleans up after an interruption, and gives chaos time to stop its own clusters. */
  private void end(SourceTree copy) {
    var all = ProcessHandle.current().descendants().toList();
    ProcessHandle.current()
        .children()
        .forEach(it -> {
          it.destroy();
          it.onExit().completeOnTimeout(it, END.toSeconds(), TimeUnit.SECONDS).join();
        });
    all.forEach(ProcessHandle::destroy);
    if (!keep) {
      try {
        copy.delete();
      } catch (UncheckedIOException e) {
        say.accept("%s is left: %s".formatted(copy.root(), e));
      }
    }
  }

  private Result judged(PlantedBug bug, SourceTree copy) throws IOException {
    say.accept("%s: chaos %s".formatted(bug.name(), String.join(" ", bug.chaos())));
    var with = chaos(bug, copy.root(), bug.chaos(), "with");
    keepReports(bug, copy.root());
    var by = with.found(bug.foundBy());
    if (by.isEmpty()) {
      return new Result.Missed(bug, "it was not noticed: " + with.summary());
    }
    say.accept("%s: found: %s".formatted(bug.name(), with.summary()));
    if (control) {
      var same = withoutBug(bug);
      if (same.status() != 0) {
        return new Result.Missed(
            bug,
            "without it chaos ended with status %d: %s".formatted(same.status(), same.summary()));
      }
    }
    return new Result.Detected(bug, by, with);
  }

  private ChaosOutcome withoutBug(PlantedBug bug) throws IOException {
    var known = without.get(bug.chaos());
    if (known != null) {
      return known;
    }
    say.accept(bug.name() + ": the same without the bug");
    var outcome = chaos(bug, root, bug.chaos(), "without");
    without.put(bug.chaos(), outcome);
    return outcome;
  }

  private ChaosOutcome chaos(PlantedBug bug, Path tree, List<String> words, String name)
      throws IOException {
    return ChaosOutcome.of(
        tree,
        words,
        reports.resolve("%s-%s.txt".formatted(bug.name(), name)),
        round -> say.accept("%s: %s".formatted(bug.name(), round)));
  }

  /** Creates a temporary directory that the user {@code postgres} can read. */
  private static Path temporary(PlantedBug bug) throws IOException {
    var folder = Files.createTempDirectory("planted-" + bug.name() + "-");
    return Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private void keepReports(PlantedBug bug, Path tree) throws IOException {
    var made = tree.resolve("multi-jvm-tests/target/chaos");
    if (!Files.isDirectory(made)) {
      return;
    }
    for (var folder : UncheckedFiles.list(made)) {
      var kept = reports.resolve("%s-%s".formatted(bug.name(), folder.getFileName()));
      Files.createDirectories(kept);
      for (var file : UncheckedFiles.list(folder)) {
        Files.copy(file, kept.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }
}
