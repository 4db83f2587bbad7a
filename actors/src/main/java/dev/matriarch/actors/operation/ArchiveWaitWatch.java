package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a standby from waiting for a WAL archive that does not answer, while it is being fenced or
 * promoted, and while it could stream from the leader. PostgreSQL asks the archive first, several
 * times in a row.
 */
final class ArchiveWaitWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveWaitWatch.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(25);

  /** The leader has the WAL that the standby needs, as a rule. */
  private static final Duration FOLLOW_TIMEOUT = Duration.ofSeconds(1);

  /** The backup repository is asked only for WAL that the leader does not have. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

  /** In synchronous mode the standby has every acknowledged commit in {@code pg_wal}. */
  private static final Duration SYNCHRONOUS_TIMEOUT = Duration.ofMillis(500);

  /** In asynchronous mode the archive may have commits that the standby did not receive. */
  private static final Duration ASYNCHRONOUS_TIMEOUT = Duration.ofSeconds(5);

  /** For {@code recovery_end_command}, which runs only once. */
  private static final Duration END_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The watch ends unless a decision renews it within this time, as after the agent has stopped.
   */
  private static final Duration RENEWED_FOR = Duration.ofSeconds(2);

  private final PostgresHost host;
  private Optional<BackgroundTask> following = Optional.empty();
  private volatile long followUntil;

  ArchiveWaitWatch(PostgresHost host) {
    this.host = host;
  }

  /** Called after each decision. */
  void look(NodeState node, Duration now) {
    var leaderRuns =
        node.leaderStatus()
            .filter(it -> !it.node().equals(node.self()) && it.state() == PgState.RUNNING)
            .isPresent();
    var streams =
        node.instance(now) instanceof Instance.Standby standby && standby.source().isPresent();
    var wanted =
        leaderRuns && !streams && !node.readings().tags().noStream() && !node.dynamic().pause();
    followUntil = System.nanoTime() + (wanted ? RENEWED_FOR.toNanos() : 0);
    if (wanted && following.filter(BackgroundTask::isAlive).isEmpty()) {
      following = Optional.of(BackgroundTask.start("restore-watch", this::follow));
    }
  }

  /**
   * After a timeout the archive is skipped for a while, and then gets twice the time: it may be
   * merely slow, and have WAL that the leader has removed.
   */
  private void follow() {
    var standby = new Standby();
    var timeout = FOLLOW_TIMEOUT;
    var skipUntil = System.nanoTime();
    while (pause() && System.nanoTime() < followUntil) {
      var patience =
          host.resources().feed().get().isPresent() ? timeout.plus(CATCH_UP_TIMEOUT) : timeout;
      if (System.nanoTime() < skipUntil) {
        standby.cancelRestore(Duration.ZERO);
      } else if (standby.cancelRestore(patience)) {
        warn(patience, "trying to stream from the leader");
        timeout = timeout.multipliedBy(2);
        skipUntil = System.nanoTime() + timeout.toNanos();
      }
    }
  }

  /** A fence takes nothing from the archive, so no command is waited for. */
  <T> T fencing(Supplier<T> fence) {
    var standby = new Standby();
    return during(fence, () -> standby.cancelRestore(Duration.ZERO));
  }

  /** After the first timeout the promotion goes on without the archive. */
  <T> T promoting(boolean synchronous, Supplier<T> promotion) {
    var standby = new Standby();
    var timeout = synchronous ? SYNCHRONOUS_TIMEOUT : ASYNCHRONOUS_TIMEOUT;
    var result = during(promotion, () -> standby.hurry(timeout));
    BackgroundTask.start(
        "cancel-cleanup",
        () -> postmaster().ifPresent(it -> ArchiveCommands.cancelCleanup(it, Duration.ZERO)));
    return result;
  }

  private static <T> T during(Supplier<T> work, Runnable look) {
    var watch =
        BackgroundTask.start(
            "restore-watch",
            () -> {
              while (pause()) {
                look.run();
              }
            });
    try {
      return work.get();
    } finally {
      watch.interrupt();
    }
  }

  /** False once the thread is interrupted. */
  private static boolean pause() {
    try {
      Thread.sleep(LOOK_EVERY);
      return true;
    } catch (InterruptedException _) {
      return false;
    }
  }

  private static void warn(Duration timeout, String next) {
    LOG.warn(
        "canceled restore_command after {}; {}. Check the WAL archive.",
        DisplayText.duration(timeout),
        next);
  }

  private Optional<ProcessId> postmaster() {
    return RunningPostmaster.find(host.dataDir()).map(RunningPostmaster::process);
  }

  /** The local standby as one thread watches it. */
  private final class Standby {
    private Optional<ProcessId> startup = Optional.empty();
    private boolean skipping;

    boolean cancelRestore(Duration timeout) {
      // Cached, because finding the startup process means inspecting every backend.
      startup =
          startup.filter(ProcessId::alive).or(() -> postmaster().flatMap(ServerProcesses::startup));
      return startup.filter(it -> ArchiveCommands.cancelRestore(it, timeout)).isPresent();
    }

    void hurry(Duration timeout) {
      if (cancelRestore(skipping ? Duration.ZERO : timeout) && !skipping) {
        warn(timeout, "promoting without the archive");
        skipping = true;
      }
      startup.ifPresent(it -> ArchiveCommands.cancelEnd(it, END_TIMEOUT));
    }
  }
}
