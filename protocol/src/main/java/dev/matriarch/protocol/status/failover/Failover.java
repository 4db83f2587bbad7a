package dev.matriarch.protocol.status.failover;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The timing of one failover or switchover, as the new leader measured it on its own clock.
 *
 * @param from the previous leader
 * @param released the previous leader stopped its PostgreSQL and released the lease
 * @param cause the reason in the history entry
 * @param ballots how many ballots the winner needed
 * @param phases the duration of each completed phase
 * @param reachedAt when the last phase ended, on the host's clock since boot
 * @param evidence why the old leader counted as lost; empty if it stepped down, or etcd decided
 */
public record Failover(
    long term,
    int timeline,
    Optional<NodeId> from,
    NodeId to,
    boolean released,
    String cause,
    int ballots,
    SortedMap<FailoverPhase, Duration> phases,
    Duration reachedAt,
    State state,
    Optional<String> evidence) {

  /** The progress of the failover. */
  public enum State {
    PROMOTING("not promoted yet"),
    ATTACHING("no replica yet"),
    COMPLETE("complete"),
    /** No replica connected in time. */
    WITHOUT_REPLICA("no replica came"),
    /** The leadership ended, or the actor system stopped, before a replica connected. */
    LOST("not followed to its end");

    private final String text;

    State(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }

    /** Whether the measurement is still running. */
    public boolean isOpen() {
      return this == PROMOTING || this == ATTACHING;
    }
  }

  public Failover {
    phases = Collections.unmodifiableSortedMap(new TreeMap<>(phases));
  }

  /** Without evidence. */
  public Failover(
      long term,
      int timeline,
      Optional<NodeId> from,
      NodeId to,
      boolean released,
      String cause,
      int ballots,
      SortedMap<FailoverPhase, Duration> phases,
      Duration reachedAt,
      State state) {
    this(
        term,
        timeline,
        from,
        to,
        released,
        cause,
        ballots,
        phases,
        reachedAt,
        state,
        Optional.empty());
  }

  /** The next phase has ended now. */
  public Failover reached(FailoverPhase phase, State newState, Duration now) {
    var more = new EnumMap<FailoverPhase, Duration>(FailoverPhase.class);
    more.putAll(phases);
    more.put(phase, now.minus(reachedAt));
    return with(new TreeMap<>(more), now, newState);
  }

  public Failover ended(State newState) {
    return with(phases, reachedAt, newState);
  }

  private Failover with(SortedMap<FailoverPhase, Duration> newPhases, Duration at, State newState) {
    return new Failover(
        term, timeline, from, to, released, cause, ballots, newPhases, at, newState, evidence);
  }

  /** A leader that released its lease because PostgreSQL had crashed did not plan that. */
  public boolean isPlanned() {
    return isPlanned(released, cause);
  }

  /**
   * The word that people read for a {@link #kind}. A leader also releases its lease after a crash
   * of PostgreSQL.
   */
  public static String displayedKind(String kind, String cause) {
    return switch (kind) {
      case "hand-over" -> isPlanned(true, cause) ? "switchover" : "failover";
      case "fail-over" -> "failover";
      default -> kind;
    };
  }

  public static boolean isPlanned(boolean released, String cause) {
    return new Departure(released, Stream.of(cause.split(": ", 2)).skip(1).findFirst()).isPlanned();
  }

  public String kind() {
    return FailoverSummary.kind(released);
  }

  /**
   * The cause without its trailing details, which may be any PostgreSQL message. A metric label
   * must have few distinct values.
   */
  public String causeInBrief() {
    return Arrays.stream(cause.split(": ", -1)).limit(2).collect(Collectors.joining(": "));
  }

  /** For the history. */
  public FailoverSummary summary() {
    var phasesMs = new LinkedHashMap<String, Long>();
    phases.forEach((phase, took) -> phasesMs.put(phase.text(), took.toMillis()));
    return new FailoverSummary(released, ballots, state.text(), phasesMs).withEvidence(evidence);
  }

  /** One line for the log. */
  public String line() {
    var parts = phases.entrySet().stream().map(Failover::part).collect(Collectors.joining(", "));
    return "%s to %s in term %d: %s%s; cause: %s%s%s%s"
        .formatted(
            displayedKind(kind(), cause),
            to,
            term,
            parts,
            state == State.COMPLETE ? "" : ", " + DisplayText.outcome(state.text()),
            DisplayText.cause(cause),
            from.map(it -> "; previous leader: " + it).orElse(""),
            ballots > 1 ? "; %d ballots".formatted(ballots) : "",
            evidence.map(it -> "; evidence: " + it).orElse(""));
  }

  private static String part(Map.Entry<FailoverPhase, Duration> it) {
    return "%s %d ms".formatted(DisplayText.phase(it.getKey().text()), it.getValue().toMillis());
  }
}
