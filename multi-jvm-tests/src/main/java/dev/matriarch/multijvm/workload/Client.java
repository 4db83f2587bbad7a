package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends one request at a time over a persistent connection: to a fixed node, to the primary that it
 * finds by trying each node, or through HAProxy. After an unknown outcome it reconnects, so that a
 * late response cannot be mistaken for the next one.
 */
final class Client {
  private static final long REFUSED_NANOS = Duration.ofMillis(50).toNanos();
  private static final long RECONNECT_NANOS = Duration.ofMillis(50).toNanos();

  /**
   * What a client does, and where.
   *
   * @param targets are tried in turn
   * @param follows whether it uses only a primary, rather than any server that it reaches
   * @param pause between two requests
   */
  record Part(String name, List<Target> targets, boolean follows, Duration pause, Work work) {}

  private final Part part;
  private final History history;
  private final Worker worker;
  private volatile boolean answered;

  /** Starts the client. */
  Client(Part part, History history) {
    this.part = part;
    this.history = history;
    worker = new Worker("chaos-" + part.name(), _ -> run());
    worker.start();
  }

  String name() {
    return part.name();
  }

  /** Whether it was answered since {@link #forgetAnswers}. */
  boolean isAnswered() {
    return answered;
  }

  void forgetAnswers() {
    answered = false;
  }

  private void run() {
    var inVain = 0;
    for (var turn = 0; !worker.isStopped(); turn = (turn + 1) % part.targets().size()) {
      inVain = visit(part.targets().get(turn)) ? 0 : inVain + 1;
      LockSupport.parkNanos(pause(inVain));
    }
  }

  /**
   * Backs off after failed attempts. Logins cost CPU time, and a dozen clients searching for a
   * primary would starve the agents that must elect one.
   */
  private static long pause(int inVain) {
    return RECONNECT_NANOS << Math.min(inVain / 4, 3);
  }

  /** Returns whether the client could work there. */
  private boolean visit(Target target) {
    try (var link = target.connect()) {
      worker.uses(link);
      if (!part.follows() || link.ask("SELECT pg_is_in_recovery()").equals("f")) {
        work(link);
        return true;
      }
    } catch (SQLException down) {
      // No request was sent, so there is nothing to record.
    }
    return false;
  }

  private void work(Target.Link link) throws SQLException {
    var connection = link.connection();
    while (!worker.isStopped()) {
      var request = part.work().next();
      var invoked = System.nanoTime();
      var outcome = take(request, connection);
      var operation =
          new Operation(
              part.name(), request.kind(), link.node(), invoked, System.nanoTime(), outcome);
      history.add(operation);
      part.work().done(operation);
      if (isAnswer(outcome)) {
        answered = true;
      }
      switch (outcome) {
        case Outcome.Ok _ -> {
          // Continue with the next request.
        }
        case Outcome.Failed _ -> {
          if (connection.isClosed() || (part.follows() && Answers.isReadOnly(outcome))) {
            return;
          }
          LockSupport.parkNanos(REFUSED_NANOS);
        }
        case Outcome.Unknown _ -> {
          link.abort();
          return;
        }
      }
      LockSupport.parkNanos(part.pause().toNanos());
    }
  }

  /**
   * Whether the server responded as expected. A writer pinned to a standby expects read-only
   * errors.
   */
  private boolean isAnswer(Outcome outcome) {
    return outcome instanceof Outcome.Ok || (!part.follows() && Answers.isReadOnly(outcome));
  }

  private static Outcome take(Request request, Connection connection) {
    try {
      return request.step().take(connection);
    } catch (SQLException e) {
      return Answers.broken(e);
    }
  }

  void stop() {
    worker.stop();
  }

  /** See {@link Worker#close}. */
  void join() {
    worker.close();
  }
}
