package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.matriarch.postgres.CrashPoints;
import dev.matriarch.postgres.CrashPoints.Fault;
import dev.matriarch.postgres.NonEmpty;
import dev.matriarch.postgres.Remains;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Each layout with each operation, interrupted before each change to a directory. The next agent
 * repeats the operation. The old data must then be whole, and the new data in its place.
 *
 * <p>The files stand for PostgreSQL's. {@link RewindTest} and {@link BaseBackupTest} run its
 * programs.
 */
class DataDirectoryTest {
  private static final String WAL = "pg_wal";
  private static final String SPACE = "pg_tblspc/1";

  private static final TestLayout ALL_LINKED =
      new TestLayout(
          "all linked",
          "disk/main",
          Map.of(WAL, "fast/wal", SPACE, "space"),
          List.of("disk", "fast"),
          "");

  private static final List<TestLayout> LAYOUTS =
      List.of(
          new TestLayout("plain", "data", Map.of(), List.of(), ""),
          new TestLayout("WAL disk", "data", Map.of(WAL, "disk/wal"), List.of("disk"), ""),
          new TestLayout(
              "tablespaces",
              "data",
              Map.of(SPACE, "disk/a", "pg_tblspc/2", "b"),
              List.of("disk"),
              ""),
          ALL_LINKED,
          new TestLayout("lost tablespace", "data", Map.of(SPACE, TestLayout.LOST), List.of(), ""),
          new TestLayout("disk at pg_wal", "data", Map.of(), List.of("data/pg_wal"), ""),
          new TestLayout(
              "mounted data", "data", Map.of(SPACE, "a"), List.of("data"), "is a mount point"),
          new TestLayout(
              "mounted WAL", "data", Map.of(WAL, "wal"), List.of("wal"), "is a mount point"),
          new TestLayout(
              "WAL in a tablespace",
              "data",
              Map.of(WAL, "a/wal", SPACE, "a"),
              List.of(),
              "contains"),
          new TestLayout(
              "data in a tablespace", "a/main", Map.of(SPACE, "a"), List.of(), "contains"));

  private enum Operation {
    MOVE_ASIDE,
    CLONE,
    REWIND,
    /** As a restore, an upgrade and its revert do: the new data has its own linked directories. */
    SWAP,
    /** After a manual pg_upgrade, both versions are in the same tablespace directories. */
    SWAP_SHARING
  }

  @TestFactory
  Object noInterruptionLosesAFile() throws ReflectiveOperationException {
    return CrashPoints.load(Table.class);
  }

  private static final class Table implements Supplier<List<DynamicTest>> {
    @Override
    public List<DynamicTest> get() {
      var tests = new ArrayList<DynamicTest>();
      for (var layout : LAYOUTS) {
        for (var operation : Operation.values()) {
          tests.add(cell(layout, operation, "a crash", it -> it.interrupt(Fault.CRASH)));
        }
        tests.add(cell(layout, Operation.MOVE_ASIDE, "an error", it -> it.interrupt(Fault.ERROR)));
      }
      tests.add(cell(ALL_LINKED, Operation.SWAP, "0.6.0", it -> it.replay("swap-0.6.0.txt")));
      tests.add(cell(ALL_LINKED, Operation.REWIND, "0.6.0", it -> it.replay("rewind-0.6.0.txt")));
      return tests;
    }

    private static DynamicTest cell(
        TestLayout layout, Operation operation, String cause, Interruption interruption) {
      var name = "%s, %s, %s".formatted(layout.name(), operation, cause);
      return DynamicTest.dynamicTest(
          name,
          () -> {
            var root = TestPlace.directory("matriarch-layout").toRealPath();
            var mounts = new ArrayList<TestMount>();
            try {
              for (var mount : layout.mounts()) {
                mounts.add(TestMount.at(root.resolve(mount), 1));
              }
              var point = 0;
              for (var wasInterrupted = true; wasInterrupted; point++) {
                var attempt = new Attempt(root, layout, operation, point);
                var old = attempt.createFiles();
                wasInterrupted = interruption.happens(attempt);
                try {
                  attempt.repeatAndCheck(old);
                } catch (AssertionError | IOException e) {
                  throw new AssertionError("%s at point %d: %s".formatted(name, point, e), e);
                } finally {
                  attempt.deleteFiles();
                }
              }
              assertThat(point > 2 || !layout.refusal().isEmpty())
                  .as("it has crash points")
                  .isTrue();
            } finally {
              mounts.forEach(TestMount::close);
              TestPlace.delete(root);
            }
          });
    }
  }

  private interface Interruption {
    /** False once the operation has no further point. */
    boolean happens(Attempt attempt) throws IOException;
  }

  /** The old data has version 15, and the text "old" in its files. */
  private record Attempt(Path root, TestLayout layout, Operation operation, int point) {
    private static final String RESTORE = ".20270314T020000.restore";

    Map<String, String> createFiles() throws IOException {
      Files.createDirectory(control());
      layout.fill(place(), layout.targets(root, ""), 15, "old");
      if (!place().equals(data())) {
        Files.createSymbolicLink(data(), place());
      }
      if (Files.exists(root.resolve(TestLayout.LOST))) {
        TestPlace.delete(root.resolve(TestLayout.LOST));
      }
      if (operation == Operation.SWAP || operation == Operation.SWAP_SHARING) {
        layout.fill(source(), newTargets(RESTORE), newMajor(), "new");
      }
      return layout.read(data(), 15);
    }

    boolean interrupt(Fault fault) throws IOException {
      var wasReached = CrashPoints.interrupt(fault, point, () -> run(0));
      if (fault == Fault.CRASH) {
        restart();
      }
      return wasReached;
    }

    /** Makes the first changes that a released version made. */
    boolean replay(String fixture) throws IOException {
      try (var file = Objects.requireNonNull(Attempt.class.getResourceAsStream(fixture))) {
        var text = new String(file.readAllBytes(), StandardCharsets.UTF_8);
        var steps = text.lines().filter(it -> !it.startsWith("#")).toList();
        var script = "cd %s\n%s".formatted(root, String.join("\n", steps.subList(0, point)));
        require(
            PgCommand.of(Optional.empty(), List.of("sh", "-ec", script))
                .runToSuccess(Duration.ofMinutes(1)));
        restart();
        return point < steps.size();
      }
    }

    /** As {@code PostgresHost.cleanUp}. */
    private void restart() throws IOException {
      new MoveAside(data()).undoInterrupted();
      if (mark().isOf(RebuildMark.Work.REWIND)) {
        new OwnFiles(data()).putBack();
      }
    }

    void repeatAndCheck(Map<String, String> old) throws IOException {
      if (operation == Operation.REWIND) {
        checkOwnFiles();
        run(1);
        checkOwnFiles();
        assertThat(place().resolveSibling("")).isDirectoryNotContaining("glob:**own-files*");
        return;
      }
      if ("old".equals(layout.read(data(), 15).get("base/5/1"))) {
        assertThat(layout.read(data(), 15)).as("what the agent would start").isEqualTo(old);
      }
      if (isRefused()) {
        assertThatIOException().isThrownBy(() -> run(1)).withMessageContaining(layout.refusal());
        assertThat(layout.read(data(), 15)).isEqualTo(old);
        assertThat(kept()).isEmpty();
        return;
      }
      run(1);
      assertThat(Files.isSymbolicLink(data())).isNotEqualTo(place().equals(data()));
      if (operation == Operation.MOVE_ASIDE) {
        assertThat(DurableFiles.isEmptyOrAbsent(data())).isTrue();
        layout.fill(place(), layout.targets(root, ""), 15, "new");
      }
      assertThat(layout.read(data(), newMajor()).values())
          .hasSameSizeAs(layout.files(newMajor()))
          .containsOnly("new");
      for (var link : newTargets("").entrySet()) {
        assertThat(Files.readSymbolicLink(data().resolve(link.getKey())))
            .isEqualTo(link.getValue());
      }
      assertThat(kept()).isNotEmpty();
      assertThat(layout.read(kept().getFirst(), 15)).as("the kept data").isEqualTo(old);
    }

    private boolean isRefused() {
      // A shared tablespace is not renamed, so it may contain anything.
      return !layout.refusal().isEmpty()
          && !(operation == Operation.SWAP_SHARING && layout.refusal().equals("contains"));
    }

    private void checkOwnFiles() {
      layout.ownFiles().forEach(it -> assertThat(data().resolve(it)).hasContent("old"));
      assertThat(data().resolve("base/5/1")).exists();
    }

    private void run(int attempt) throws IOException {
      switch (operation) {
        case MOVE_ASIDE ->
            require(new Remains(data()).replace(new OwnDirectories(data(), control())));
        case CLONE -> copy(LocalDateTime.of(2027, 3, 14, 2, attempt));
        case REWIND -> rewind();
        case SWAP, SWAP_SHARING -> swap();
      }
    }

    /** The time is given, because a repetition within one second would get the same name. */
    private void copy(LocalDateTime now) throws IOException {
      new UnfinishedCopy(data(), control(), mark()).unlinkForeign();
      new MoveAside(data()).repairInterrupted();
      if (NonEmpty.is(data())) {
        require(new MoveAside(data()).run(OwnDirectories.REPLACED, now));
      }
      var wal = new WalLocation(data(), Optional.empty(), control()).requireNext();
      assertThat(NewDataDir.prepare(data(), Optional.empty(), wal))
          .isInstanceOf(NewDataDir.Preparation.Ready.class);
      mark().set(RebuildMark.Work.CLONE, data());
      var targets = layout.targets(root, "");
      targets.remove(WAL);
      wal.ifPresent(it -> targets.put(WAL, it));
      layout.fill(place(), targets, 15, "new");
      mark().clear();
    }

    private void rewind() throws IOException {
      var own = new OwnFiles(data());
      own.prepare();
      mark().set(RebuildMark.Work.REWIND, data());
      own.setAside();
      Files.writeString(data().resolve("server.key"), "the leader's");
      TestPlace.delete(Files.createDirectories(data().resolve("certs")));
      own.putBack();
      mark().clear();
      own.removeUnused();
    }

    private void swap() throws IOException {
      var swap = new DirectorySwap(data(), control(), source().toString());
      if (!swap.isDone()) {
        var problem = swap.problem(System.getProperty("user.name"));
        if (problem.isPresent()) {
          throw new IOException(problem.get());
        }
        swap.run();
      }
    }

    /** Mount points stay, and one that has moved with the data returns. */
    void deleteFiles() throws IOException {
      try (var tree = Files.walk(root)) {
        for (var path : tree.skip(1).sorted(Comparator.reverseOrder()).toList()) {
          var _ = path.toFile().delete();
        }
      }
      for (var withMount : kept()) {
        Files.move(withMount, place());
      }
    }

    private Map<String, Path> newTargets(String suffix) {
      var targets = layout.targets(root, suffix);
      if (operation == Operation.SWAP_SHARING) {
        targets.replaceAll(
            (link, own) -> link.equals(WAL) ? own : root.resolve(layout.links().get(link)));
      }
      return targets;
    }

    private int newMajor() {
      return operation == Operation.SWAP_SHARING ? 17 : 15;
    }

    private List<Path> kept() throws IOException {
      return new MoveAside(place())
          .earlier().stream().filter(it -> it.toString().endsWith(".replaced")).toList();
    }

    private static void require(Outcome outcome) throws IOException {
      if (outcome instanceof Outcome.Failed(var reason)) {
        throw new IOException(reason);
      }
    }

    private Path data() {
      return root.resolve("data");
    }

    private Path place() {
      return root.resolve(layout.place());
    }

    private Path source() {
      return root.resolve(layout.place() + RESTORE);
    }

    private Path control() {
      return root.resolve("control");
    }

    private RebuildMark mark() {
      return new RebuildMark(control());
    }
  }
}
