package dev.matriarch.testkit;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Inserts rows one at a time over a persistent connection. The factory methods differ in what the
 * writer does when that connection fails.
 */
public final class RowWriter implements AutoCloseable {
  /** The SQLSTATE with which a standby rejects a write. */
  public static final String READ_ONLY = "25006";

  /** Asking a standby again needs no login, and a longer pause would be measured as outage. */
  private static final Duration STANDBY_RETRY_MAX = Duration.ofMillis(50);

  /**
   * The name and pace of a writer.
   *
   * @param timeout for each response; zero means no limit
   * @param pause after a row
   * @param retry the pause after a failure
   */
  public record Plan(String name, Duration timeout, Duration pause, Duration retry) {}

  private final Plan plan;
  private final WriteLog log;
  private final Worker worker;

  private RowWriter(Plan plan, WriteLog log, Consumer<RowWriter> work) {
    this.plan = plan;
    this.log = log;
    worker = new Worker("writer-" + plan.name(), _ -> work.accept(this));
    worker.start();
  }

  /** Tries the targets in turn and stays with one as long as it accepts rows. */
  public static RowWriter inTurn(List<Target> targets, Plan plan, WriteLog log) {
    return new RowWriter(plan, log, it -> it.tryInTurn(targets));
  }

  /** Asks all targets at once for the primary, and writes there. */
  public static RowWriter searching(List<Target> targets, Plan plan, WriteLog log) {
    return new RowWriter(plan, log, it -> it.search(targets));
  }

  /** Writes over this connection and ends with it. */
  public static RowWriter once(Target.Link link, Plan plan, WriteLog log) {
    return new RowWriter(plan, log, it -> it.writeAndClose(link));
  }

  /** Connects again after each failure, as an application does whose route finds the primary. */
  public static RowWriter reconnecting(Target route, Plan plan, WriteLog log) {
    return new RowWriter(plan, log, it -> it.reconnect(route));
  }

  private void reconnect(Target route) {
    while (!worker.isStopped()) {
      try {
        writeAndClose(route.connect());
      } catch (SQLException e) {
        log.failed(e);
      }
      LockSupport.parkNanos(plan.retry().toNanos());
    }
  }

  private void tryInTurn(List<Target> targets) {
    try (var standbys = new StandbyLinks()) {
      // Logins during a failover would slow it down.
      targets.stream().skip(1).forEach(it -> visit(it, standbys, _ -> true));
      for (var turn = 0; !worker.isStopped(); turn = (turn + 1) % targets.size()) {
        visit(targets.get(turn), standbys, link -> write(link, targets.size() == 1));
        LockSupport.parkNanos(plan.retry().toNanos());
      }
    }
  }

  /** The action returns whether the connection is worth keeping. */
  private void visit(Target target, StandbyLinks standbys, Predicate<Target.Link> action) {
    try {
      var link = standbys.take(target);
      if (action.test(link)) {
        standbys.keep(target, link);
      } else {
        link.close();
      }
    } catch (SQLException e) {
      log.failed(e);
    }
  }

  private void search(List<Target> targets) {
    try (var search = new PrimarySearch(targets, plan)) {
      while (!worker.isStopped()) {
        search.poll().ifPresent(this::writeAndClose);
      }
    }
  }

  private void writeAndClose(Target.Link link) {
    try (link) {
      write(link, false);
    } catch (SQLException e) {
      log.failed(e);
    }
  }

  /**
   * Writes until the connection fails, and returns whether it left a standby that is still usable.
   *
   * @param awaitsPromotion whether to keep trying on a standby
   */
  private boolean write(Target.Link link, boolean awaitsPromotion) {
    var session = log.newSession();
    worker.uses(link);
    try (var insert = log.prepareInsert(link)) {
      link.setTimeout(plan.timeout());
      while (!worker.isStopped()) {
        if (insert(insert, link.node(), session)) {
          LockSupport.parkNanos(plan.pause().toNanos());
        } else if (awaitsPromotion) {
          LockSupport.parkNanos(Math.min(plan.retry().toNanos(), STANDBY_RETRY_MAX.toNanos()));
        } else {
          return true;
        }
      }
    } catch (SQLException e) {
      if (!worker.isStopped()) {
        log.ended(session);
        log.failed(e);
      }
    }
    return false;
  }

  /** Returns false if the node is a standby. */
  private boolean insert(PreparedStatement insert, String node, long session) throws SQLException {
    try {
      log.write(insert, plan.name(), node, session);
      return true;
    } catch (SQLException e) {
      if (!READ_ONLY.equals(e.getSQLState())) {
        throw e;
      }
      log.failed(e);
      return false;
    }
  }

  public String name() {
    return plan.name();
  }

  public boolean isRunning() {
    return worker.isAlive();
  }

  /** Sends no further row, and does not wait. */
  public void stop() {
    worker.stop();
  }

  /** No row is acknowledged after this returns. */
  @Override
  public void close() {
    worker.close();
  }
}
