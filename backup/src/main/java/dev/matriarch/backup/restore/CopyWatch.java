package dev.matriarch.backup.restore;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoredCopy;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** Measures the copy of a restore in the background. For one actor; no method blocks. */
final class CopyWatch {
  private static final Duration EVERY = Duration.ofMinutes(1);

  private record Size(Path directory, long bytes) {}

  private final PostgresHost host;
  private Optional<BackgroundTask> task = Optional.empty();
  private Optional<RestoreState> measured = Optional.empty();
  private Duration measuredAt = Duration.ZERO;
  private volatile Optional<Size> size = Optional.empty();

  CopyWatch(PostgresHost host) {
    this.host = host;
  }

  /** Empty until this restore's copy has been measured. */
  Optional<Condition> look(RestoreState state) {
    var now = HostClock.now();
    var isDue = !measured.equals(Optional.of(state)) || now.minus(measuredAt).compareTo(EVERY) > 0;
    if (isDue && task.filter(BackgroundTask::isAlive).isEmpty()) {
      measured = Optional.of(state);
      measuredAt = now;
      task = Optional.of(BackgroundTask.start("measure the restored copy", () -> measure(state)));
    }
    var suffix = state.plan().suffix();
    var age = Duration.between(MoveAside.timeOf(suffix), LocalDateTime.now(ZoneId.systemDefault()));
    return size.filter(it -> it.directory().toString().endsWith(suffix))
        .map(it ->
            new RestoredCopy(
                state,
                it.directory().toString(),
                it.bytes(),
                age.isNegative() ? Duration.ZERO : age))
        .flatMap(RestoredCopy::condition);
  }

  private void measure(RestoreState state) {
    try {
      var directory = new RestoreDirectory(host, state.plan()).path();
      size = Optional.of(new Size(directory, bytesIn(directory)));
    } catch (IOException _) {
      // The last size stands until the next attempt.
    }
  }

  /** Links lead to the copy's WAL and tablespaces. Files come and go meanwhile. */
  private static long bytesIn(Path directory) throws IOException {
    var bytes = new LongAdder();
    Files.walkFileTree(
        directory,
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            bytes.add(attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure) {
            return FileVisitResult.CONTINUE;
          }
        });
    return bytes.sum();
  }
}
