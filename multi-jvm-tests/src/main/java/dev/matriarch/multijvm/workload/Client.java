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
 * Does one request after the other over a connection that it keeps: at one node, whatever that is;
 * at the primary, for which it tries its nodes in turn; or where a router sends it. After an answer
 * that says nothing of what was done it connects anew, so that the next answer cannot be the one
 * that was due.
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
   * A login costs milliseconds of a processor, and a dozen clients that look for a primary would
   * keep the agents from starting that are to make one: who finds nobody asks less often.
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
          // It goes on.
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

  /** A writer that stays at a node is refused there while that is a standby. */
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
