package dev.matriarch.persistence.plugin;

import dev.matriarch.config.file.FileInUseException;
import dev.matriarch.persistence.file.SpaceReserve;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.persistence.file.UnusableFileException;
import dev.matriarch.protocol.record.VoterState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one state of one voter, in a file, with a thread of its own for the disk.
 *
 * <p>An answer means that the state is durable. Disk errors are retried until they end. A file that
 * is damaged or belongs to another agent is not tried again.
 */
final class FileDurableStateStore implements DurableStateUpdateStore<Object> {
  private static final Logger LOG = LoggerFactory.getLogger(FileDurableStateStore.class);
  private static final Duration RETRY_EVERY = Duration.ofMillis(500);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final String persistenceId;
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("matriarch-voter-store").factory());
  private final Callable<StateFile> open;
  private final SpaceReserve reserve;
  private final CountDownLatch closed = new CountDownLatch(1);
  private Optional<StateFile> file = Optional.empty();
  private Optional<String> unusable = Optional.empty();

  FileDurableStateStore(String persistenceId, SpaceReserve reserve, Callable<StateFile> open) {
    this.reserve = reserve;
    this.persistenceId = persistenceId;
    this.open = open;
  }

  @Override
  public CompletionStage<GetObjectResult<Object>> getObject(String id) {
    return onWriter(
        id,
        () -> {
          var stored = file().stored();
          return new GetObjectResult<>(Optional.of(stored.state()), stored.revision());
        });
  }

  @Override
  public CompletionStage<Done> upsertObject(String id, long revision, Object value, String tag) {
    return onWriter(
        id,
        () -> {
          if (!(value instanceof VoterState state)) {
            throw new IllegalArgumentException("not a voter's state: " + value.getClass());
          }
          var opened = file();
          return untilWritten(() -> {
            opened.save(revision, state);
            return Done.getInstance();
          });
        });
  }

  @Override
  @SuppressWarnings("deprecation")
  public CompletionStage<Done> deleteObject(String id) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("a voter's state is never deleted"));
  }

  @Override
  public CompletionStage<Done> deleteObject(String id, long revision) {
    return deleteObject(id);
  }

  private StateFile file() throws Exception {
    if (unusable.isPresent()) {
      throw new IOException(unusable.get());
    }
    if (file.isEmpty()) {
      try {
        file = Optional.of(untilWritten(open));
      } catch (Exception e) {
        unusable = Optional.of(String.valueOf(e.getMessage()));
        throw e;
      }
    }
    return file.get();
  }

  private <T> T untilWritten(Callable<T> write) throws Exception {
    var isReported = false;
    while (true) {
      try {
        var result = write.call();
        if (isReported) {
          LOG.info("the voter state file has been written; this member votes again");
        }
        reserve.fill();
        return result;
      } catch (FileInUseException | UnusableFileException e) {
        throw e;
      } catch (IOException e) {
        if (reserve.release()) {
          LOG.warn("{}; retrying with the reserved disk space", e.getMessage());
          continue;
        }
        if (!isReported) {
          isReported = true;
          LOG.error(
              "this member has stopped voting: {}. It continues when the file can be written.",
              e.getMessage());
        }
        if (closed.await(RETRY_EVERY.toMillis(), TimeUnit.MILLISECONDS)) {
          throw e;
        }
      }
    }
  }

  private <T> CompletionStage<T> onWriter(String id, Callable<T> work) {
    if (!id.equals(persistenceId)) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException(
              "this store holds only '%s', not '%s'".formatted(persistenceId, id)));
    }
    var result = new CompletableFuture<T>();
    writer.execute(() -> {
      try {
        result.complete(work.call());
      } catch (Throwable e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  /** Waits for the write in progress, then unlocks the file. */
  void close() {
    closed.countDown();
    writer.execute(this::closeFile);
    writer.shutdown();
    try {
      if (!writer.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        // The disk hangs. The thread is a daemon, the lock ends with the process.
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void closeFile() {
    try {
      if (file.isPresent()) {
        file.get().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
