package dev.matriarch.multijvm.bench.result;

import static dev.matriarch.multijvm.bench.result.Figure.AGENT_BACK;
import static dev.matriarch.multijvm.bench.result.Figure.CLIENT_OUTAGE;
import static dev.matriarch.multijvm.bench.result.Figure.COMMIT_STALL;
import static dev.matriarch.multijvm.bench.result.Figure.DOUBLY_ACKNOWLEDGED;
import static dev.matriarch.multijvm.bench.result.Figure.EARLY_STALL;
import static dev.matriarch.multijvm.bench.result.Figure.FAIL_OVERS;
import static dev.matriarch.multijvm.bench.result.Figure.FIRST_REPLICA;
import static dev.matriarch.multijvm.bench.result.Figure.HEAL_GAP;
import static dev.matriarch.multijvm.bench.result.Figure.LOST;
import static dev.matriarch.multijvm.bench.result.Figure.NEW_PRIMARY;
import static dev.matriarch.multijvm.bench.result.Figure.OLD_CUT_OFF;
import static dev.matriarch.multijvm.bench.result.Figure.OVERLAP;
import static dev.matriarch.multijvm.bench.result.Figure.PRIMARY_CPU;
import static dev.matriarch.multijvm.bench.result.Figure.PROMOTED;
import static dev.matriarch.multijvm.bench.result.Figure.ROWS;
import static dev.matriarch.multijvm.bench.result.Figure.STANDBY_CPU;
import static dev.matriarch.multijvm.bench.result.Figure.TRANSACTIONS;
import static dev.matriarch.multijvm.bench.result.Figure.WHOLE;
import static dev.matriarch.multijvm.bench.result.Figure.WRITER_OUTAGE;
import static dev.matriarch.multijvm.bench.result.Figure.WRITE_GAP;

import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.os.Choice;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What happens to the cluster; {@code docs/development/benchmark-method.md} describes each. */
public enum Scenario implements Choice {
  DEAD_HOST(Expect.SUCCESSOR, 3),
  DEAD_HOST_BACKLOG(Expect.SUCCESSOR, 3),
  DEAD_HOST_FSYNC_300MS(Expect.SUCCESSOR, 3),
  DEAD_HOST_FSYNC_2S(Expect.SUCCESSOR, 3),
  POSTGRES_CRASH(Expect.PRIMARY, 3),
  AGENT_AND_POSTGRES_KILLED(Expect.SUCCESSOR, 3),
  AGENT_KILLED(Expect.SUCCESSOR, 16),
  AGENT_FROZEN(Expect.SUCCESSOR, 16),
  PARTITION_TWO_WAY(Expect.SUCCESSOR, 16),
  PARTITION_ONE_WAY(Expect.SUCCESSOR, 16),
  SWITCHOVER(Expect.SUCCESSOR, 3),
  SYNC_STANDBY_DEAD(Expect.NOTHING, 10),
  SWITCHOVER_BY_HAND(Expect.SUCCESSOR, 3),
  POSTGRES_CRASH_BY_HAND(Expect.PRIMARY, 3),
  AGENT_RESTART(Expect.NOTHING, 0),
  PGBENCH_SOAK(Expect.NOTHING, 0),
  IDLE(Expect.NOTHING, 0);

  /** What the run waits for before it heals the fault. */
  public enum Expect {
    /** Another node is the primary. */
    SUCCESSOR,
    /** Any node accepts writes over a new connection. */
    PRIMARY,
    NOTHING
  }

  private static final List<Figure> ALWAYS =
      List.of(DOUBLY_ACKNOWLEDGED, OVERLAP, LOST, WHOLE, HEAL_GAP, ROWS);

  private final Expect expect;
  private final int watchSeconds;

  Scenario(Expect expect, int watchSeconds) {
    this.expect = expect;
    this.watchSeconds = watchSeconds;
  }

  public Expect expect() {
    return expect;
  }

  /** The minimum time between the fault and its healing. */
  public Duration watch() {
    return Duration.ofSeconds(watchSeconds);
  }

  /** The fault to inject; empty if the agents have nothing to respond to. */
  public Optional<FaultKind> fault() {
    return switch (this) {
      case DEAD_HOST,
          DEAD_HOST_BACKLOG,
          DEAD_HOST_FSYNC_300MS,
          DEAD_HOST_FSYNC_2S,
          SYNC_STANDBY_DEAD ->
          Optional.of(FaultKind.POWER_LOSS);
      case POSTGRES_CRASH -> Optional.of(FaultKind.POSTMASTER_KILLED);
      case AGENT_AND_POSTGRES_KILLED -> Optional.of(FaultKind.HOST_KILLED);
      case AGENT_KILLED -> Optional.of(FaultKind.AGENT_KILLED);
      case AGENT_FROZEN -> Optional.of(FaultKind.AGENT_FROZEN);
      case PARTITION_TWO_WAY -> Optional.of(FaultKind.ISOLATED);
      case PARTITION_ONE_WAY -> Optional.of(FaultKind.MUTE);
      case SWITCHOVER -> Optional.of(FaultKind.SWITCHOVER);
      case SWITCHOVER_BY_HAND, POSTGRES_CRASH_BY_HAND, AGENT_RESTART, PGBENCH_SOAK, IDLE ->
          Optional.empty();
    };
  }

  /**
   * Whether the failover follows a timeout. The members then double their timeouts for a minute.
   */
  public boolean failsOverOnSilence() {
    return this == DEAD_HOST
        || this == DEAD_HOST_BACKLOG
        || fsyncDelay().isPositive()
        || this == AGENT_KILLED
        || this == AGENT_FROZEN
        || cutsNetwork();
  }

  /**
   * Whether it measures what PostgreSQL itself takes, for comparison; see {@link
   * dev.matriarch.multijvm.bench.ByHand}.
   */
  public boolean isByHand() {
    return this == SWITCHOVER_BY_HAND || this == POSTGRES_CRASH_BY_HAND;
  }

  /** Whether the scenario injects a fault that the agents must handle. */
  public boolean isFault() {
    return fault().isPresent();
  }

  /** Added to each {@code fsync} of the agents until the repair. */
  public Duration fsyncDelay() {
    return Duration.ofMillis(
        this == DEAD_HOST_FSYNC_300MS ? 300 : this == DEAD_HOST_FSYNC_2S ? 2000 : 0);
  }

  public boolean cutsNetwork() {
    return this == PARTITION_TWO_WAY || this == PARTITION_ONE_WAY;
  }

  /** The figures of a run, in table order. */
  public List<Figure> figures() {
    var own =
        switch (this) {
          case DEAD_HOST -> List.of(PROMOTED, NEW_PRIMARY, CLIENT_OUTAGE, WRITE_GAP, FIRST_REPLICA);
          case DEAD_HOST_BACKLOG -> List.of(PROMOTED);
          case AGENT_RESTART -> List.of(AGENT_BACK, FAIL_OVERS);
          case AGENT_AND_POSTGRES_KILLED, SWITCHOVER ->
              List.of(NEW_PRIMARY, CLIENT_OUTAGE, WRITE_GAP, FIRST_REPLICA);
          case DEAD_HOST_FSYNC_300MS, DEAD_HOST_FSYNC_2S ->
              List.of(NEW_PRIMARY, CLIENT_OUTAGE, WRITE_GAP);
          case POSTGRES_CRASH -> List.of(NEW_PRIMARY, CLIENT_OUTAGE, WRITE_GAP, FAIL_OVERS);
          case AGENT_KILLED, AGENT_FROZEN ->
              List.of(
                  NEW_PRIMARY, EARLY_STALL, CLIENT_OUTAGE, WRITE_GAP, OLD_CUT_OFF, FIRST_REPLICA);
          case PARTITION_TWO_WAY, PARTITION_ONE_WAY ->
              List.of(NEW_PRIMARY, CLIENT_OUTAGE, WRITE_GAP, OLD_CUT_OFF, FIRST_REPLICA);
          case SYNC_STANDBY_DEAD -> List.of(COMMIT_STALL, WRITER_OUTAGE, CLIENT_OUTAGE, FAIL_OVERS);
          case SWITCHOVER_BY_HAND, POSTGRES_CRASH_BY_HAND ->
              List.of(NEW_PRIMARY, CLIENT_OUTAGE, WRITE_GAP);
          case PGBENCH_SOAK -> List.of(FAIL_OVERS, COMMIT_STALL, TRANSACTIONS);
          case IDLE -> List.of(PRIMARY_CPU, STANDBY_CPU);
        };
    return Stream.concat(own.stream(), ALWAYS.stream().filter(this::isMeasured)).toList();
  }

  private boolean isMeasured(Figure figure) {
    return isFault() || (this != IDLE && (figure == LOST || figure == ROWS));
  }
}
