package dev.matriarch.multijvm.bench.result;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.report.Summary;
import java.util.Optional;

/** What the figures should be, with default settings, on a machine where nothing else runs. */
final class Goals {
  /** Upper limits for the median and the worst run, in the figure's unit. */
  record Limit(double median, double worst) {
    static Limit both(double limit) {
      return new Limit(limit, limit);
    }

    boolean isMissedBy(Summary summary) {
      return summary.median() > median || summary.worst() > worst;
    }
  }

  private static final Optional<Limit> ZERO = Optional.of(Limit.both(0));
  private static final Optional<Limit> NONE = Optional.empty();

  /** The default {@code ttl} in synchronous mode, which stops a primary that is cut off. */
  private static final long LEASE_MS = 15_000;

  private Goals() {}

  /** Empty: there is no goal, the figure is for information. */
  static Optional<Limit> of(Scenario scenario, Mode mode, Timeouts timeouts, Figure figure) {
    if (scenario.isByHand()) {
      return NONE;
    }
    return switch (figure) {
      case NEW_PRIMARY -> waitsForTheLease(scenario, mode) ? NONE : newPrimary(scenario, timeouts);
      case CLIENT_OUTAGE ->
          waitsForTheLease(scenario, mode) ? NONE : clientOutage(scenario, timeouts);
      case WRITE_GAP -> scenario == Scenario.SWITCHOVER ? limit(300, 800) : NONE;
      case OLD_CUT_OFF -> waitsForTheLease(scenario, mode) ? NONE : limit(LEASE_MS, LEASE_MS);
      case EARLY_STALL -> waitsForTheLease(scenario, mode) ? NONE : limit(200, 500);
      case PRIMARY_CPU, STANDBY_CPU -> limit(1200, 1200);
      case COMMIT_STALL -> commitStall(scenario, mode);
      case FIRST_REPLICA -> limit(500, 500);
      case DOUBLY_ACKNOWLEDGED, OVERLAP -> ZERO;
      case LOST -> mayLose(scenario, mode) ? NONE : ZERO;
      case FAIL_OVERS -> scenario == Scenario.POSTGRES_CRASH ? NONE : ZERO;
      case PROMOTED ->
          scenario == Scenario.DEAD_HOST_BACKLOG
              ? of(Scenario.DEAD_HOST, mode, timeouts, Figure.NEW_PRIMARY)
                  .map(it -> new Limit(1.5 * it.median(), 1.5 * it.worst()))
              : NONE;
      case AGENT_BACK, WRITER_OUTAGE, WHOLE, HEAL_GAP, ROWS, TRANSACTIONS -> NONE;
    };
  }

  private static Optional<Limit> newPrimary(Scenario scenario, Timeouts timeouts) {
    var suspicion = timeouts.suspicion().toMillis();
    var backoff = timeouts.backoff().toMillis();
    return switch (scenario) {
      case DEAD_HOST -> limit(suspicion + (suspicion <= 500 ? 350 : 400), suspicion + 1300);
      case DEAD_HOST_FSYNC_300MS -> limit(suspicion + 4000, suspicion + 4000);
      case DEAD_HOST_FSYNC_2S -> limit(suspicion + 43_000, suspicion + 43_000);
      case AGENT_AND_POSTGRES_KILLED -> limit(400, 900);
      case POSTGRES_CRASH -> limit(500, 1000);
      case AGENT_KILLED, AGENT_FROZEN -> limit(backoff + 1000, backoff + 1500);
      case PARTITION_TWO_WAY, PARTITION_ONE_WAY -> limit(suspicion + 500, suspicion + 1300);
      case SWITCHOVER,
          SYNC_STANDBY_DEAD,
          SWITCHOVER_BY_HAND,
          POSTGRES_CRASH_BY_HAND,
          DEAD_HOST_BACKLOG,
          AGENT_RESTART,
          PGBENCH_SOAK,
          IDLE ->
          NONE;
    };
  }

  private static Optional<Limit> clientOutage(Scenario scenario, Timeouts timeouts) {
    var suspicion = timeouts.suspicion().toMillis();
    return switch (scenario) {
      case DEAD_HOST -> limit(suspicion + 500, suspicion + 1400);
      case AGENT_KILLED, AGENT_FROZEN -> limit(1000, 1500);
      case SWITCHOVER -> limit(300, 800);
      case DEAD_HOST_FSYNC_300MS,
          DEAD_HOST_FSYNC_2S,
          POSTGRES_CRASH,
          AGENT_AND_POSTGRES_KILLED,
          PARTITION_TWO_WAY,
          PARTITION_ONE_WAY,
          SYNC_STANDBY_DEAD,
          SWITCHOVER_BY_HAND,
          POSTGRES_CRASH_BY_HAND,
          DEAD_HOST_BACKLOG,
          AGENT_RESTART,
          PGBENCH_SOAK,
          IDLE ->
          NONE;
    };
  }

  private static Optional<Limit> commitStall(Scenario scenario, Mode mode) {
    if (scenario != Scenario.SYNC_STANDBY_DEAD) {
      return NONE;
    }
    return switch (mode) {
      case QUORUM, STRICT -> limit(200, 200);
      case ON -> limit(1200, 1200);
      case OFF -> NONE;
    };
  }

  /** Whether the failover must wait for the old lease, the only fencing in asynchronous mode. */
  private static boolean waitsForTheLease(Scenario scenario, Mode mode) {
    return !mode.isSynchronous()
        && scenario != Scenario.SWITCHOVER
        && scenario != Scenario.POSTGRES_CRASH;
  }

  /** Whether acknowledged rows may be lost, as in an unplanned asynchronous failover. */
  private static boolean mayLose(Scenario scenario, Mode mode) {
    return !mode.isSynchronous()
        && scenario != Scenario.SWITCHOVER
        && scenario != Scenario.SYNC_STANDBY_DEAD
        && scenario != Scenario.PGBENCH_SOAK;
  }

  private static Optional<Limit> limit(long median, long worst) {
    return Optional.of(new Limit((double) median, (double) worst));
  }
}
