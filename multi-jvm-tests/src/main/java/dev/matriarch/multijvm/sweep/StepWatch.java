package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.VoterFile;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.PowerSupply;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.testkit.Worker;
import dev.matriarch.testkit.WriteLog;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Watches for the step of a case on its own thread, and cuts the victim's power at once. */
final class StepWatch implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(2);
  private static final Pattern WAL_FILE = Pattern.compile("[0-9A-F]{8}([0-9A-F]{16}|\\.history)");

  /**
   * A power cut.
   *
   * @param delay an upper bound of the time from the sign of the step to the cut
   */
  record Strike(List<JvmNode> victims, Duration delay) {}

  private final Case plan;
  private final CaseLog log;
  private final WriteLog rows;
  private final PowerSupply power;
  private final int oldTimeline;
  private final Worker worker = new Worker("step-watch", this::watch);
  private final long started = System.nanoTime();
  private Cast cast;

  /** A former primary can also start as a standby before its rewind, with the same log lines. */
  private boolean awaitsRewind;

  private volatile boolean watching;
  private volatile boolean begun;
  private volatile Optional<Strike> strike = Optional.empty();

  /**
   * Starts watching.
   *
   * @param oldTimeline files of later timelines count as new
   */
  StepWatch(Case plan, Cast cast, int oldTimeline, CaseLog log, WriteLog rows, PowerSupply power) {
    this.plan = plan;
    this.cast = cast;
    this.oldTimeline = oldTimeline;
    this.log = log;
    this.rows = rows;
    this.power = power;
    awaitsRewind =
        plan.procedure().rewindsJoiner() && plan.step().compareTo(Step.REWIND_STARTED) > 0;
    log.read();
    worker.start();
    Await.until("the watch for the step", TestCluster.TIMEOUT, () -> watching);
  }

  void procedureHasBegun() {
    begun = true;
  }

  Optional<Strike> strike() {
    return strike;
  }

  private void watch(Worker self) {
    OsProcess.prioritize(OsProcess.threadId());
    watching = true;
    var notYet = System.nanoTime();
    while (!self.isStopped()) {
      var now = System.nanoTime();
      if (isReached(log.read())) {
        var victims = cast.in(plan.victim());
        var keepsRunning = plan.has(Condition.CUT_OFF_FIRST);
        var cut = keepsRunning ? power.disconnect(victims) : power.cut(victims);
        log.note(
            "%s: cut the %s of %s"
                .formatted(plan.step().option(), keepsRunning ? "network" : "power", victims));
        strike = Optional.of(new Strike(victims, Duration.ofNanos(cut - notYet)));
        return;
      }
      notYet = now;
      Await.pause(POLL);
    }
  }

  private boolean isReached(List<CaseLog.Line> lines) {
    if (awaitsRewind) {
      awaitsRewind = !shows(cast.subject(), Step.REWIND_STARTED.sign(), lines);
      return false;
    }
    if (plan.procedure().changesPrimary()) {
      for (var other : cast.others()) {
        if (shows(other, Step.ELECTED.sign(), lines)) {
          cast = cast.wonBy(other);
        }
      }
    }
    return cast.in(plan.step().shownBy()).stream()
        .anyMatch(it -> shows(it, plan.step().sign(), lines));
  }

  private boolean shows(JvmNode node, Sign sign, List<CaseLog.Line> lines) {
    return switch (sign) {
      case Sign.Logged(var line) ->
          lines.stream().anyMatch(it -> it.node().equals(node) && line.matcher(it.text()).find());
      case Sign.Created(var path) -> Files.exists(node.dataDir().resolve(path));
      case Sign.Removed(var path) -> Files.notExists(node.dataDir().resolve(path));
      case Sign.State.JOINER_VOTES -> countsJoiner(node);
      case Sign.State.COMMITTED ->
          rows.firstSince(started, it -> it.node().equals(node.name())).isPresent();
      case Sign.State.BEGUN -> begun;
      case Sign.State.FENCED -> VoterFile.of(node).filter(VoterFile::fenced).isPresent();
      case Sign.State.HISTORY_FILE -> newWalFiles(node).anyMatch(StepWatch::isHistory);
      case Sign.State.SEGMENT_BEGUN ->
          newWalFiles(node).anyMatch(it -> !isHistory(it) && isWritten(it));
    };
  }

  private boolean countsJoiner(JvmNode node) {
    var joiner = cast.subject();
    return VoterFile.of(joiner)
        .flatMap(own ->
            VoterFile.of(node)
                .filter(it -> !it.changesVoters() && it.counts(joiner.name(), own.store())))
        .isPresent();
  }

  private Stream<File> newWalFiles(JvmNode node) {
    return Stream.ofNullable(node.dataDir().resolve("pg_wal").toFile().listFiles())
        .flatMap(Stream::of)
        .filter(it -> WAL_FILE.matcher(it.getName()).matches())
        .filter(it -> Integer.parseInt(it.getName(), 0, 8, 16) > oldTimeline);
  }

  private static boolean isHistory(File file) {
    return file.getName().endsWith(".history");
  }

  /** A new segment is filled with zeros, and a page begins with a magic number. */
  private static boolean isWritten(File segment) {
    try (var input = new RandomAccessFile(segment, "r")) {
      return input.readShort() != 0;
    } catch (IOException renamed) {
      return false;
    }
  }

  @Override
  public void close() {
    worker.close();
  }
}
