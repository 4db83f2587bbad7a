package dev.matriarch.protocol.status.text;

import static java.util.Map.entry;

import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The words that people read for values that programs read. The values themselves are stored, or
 * released in JSON and metric labels, and cannot change. An unknown value is returned as it is: it
 * may come from an agent of another version.
 */
public final class DisplayText {

  private static final Map<String, String> PHASES =
      Map.of(
          "stopped", "shutdown",
          "suspected", "detection",
          "canvassed", "pre-vote",
          "waited", "wait",
          "fenced", "fencing",
          "chosen", "election",
          "promoted", "promotion",
          "attached", "first replica");

  private static final Map<String, String> OUTCOMES =
      Map.of(
          "no replica came", "no replica connected",
          "not followed to its end", "measurement interrupted");

  /** A cause is a chain of these, and of other messages, separated by colons. */
  private static final Map<String, String> CAUSES =
      Map.ofEntries(
          entry("a new cluster", "bootstrap"),
          entry("the leader is lost", "the leader was lost"),
          entry(
              "the leader is lost, and a candidate has less WAL",
              "the leader was lost, and another candidate had less WAL"),
          entry("the leader handed over", "the leader stepped down"),
          entry("an operator asked for it", "requested by an operator"),
          entry("an operator's order", "requested by an operator"),
          entry("the agent is stopping", "its agent was stopped"),
          entry("the successor did not win", "the chosen candidate was not elected"),
          entry("no leader is known here", "no leader was known"),
          entry("its PostgreSQL runs as primary", "its PostgreSQL was already running as primary"),
          entry("a voter had promised another", "a member had voted for another candidate"),
          entry(
              "its agent has begun anew", "its agent was restarted, or could not renew its lease"),
          entry("the lease of the leader has ended", "the leader's lease expired"),
          entry("there are no data here", "its data directory was empty"),
          entry("it could not be promoted", "its promotion failed"),
          entry(
              "PostgreSQL was killed, and the kernel does not let its processes end; does its disk"
                  + " hang?",
              "PostgreSQL was killed, but its processes did not exit, possibly because its disk"
                  + " hangs"),
          entry("a witness cannot lead", "a witness cannot be the leader"));

  private static final String AFTER_OTHERS = ", better candidates did not win";

  private static final String NOT_ACCEPTING = "no connection was accepted for ";
  private static final String NOT_ACCEPTING_STORED = "nobody was let in for ";

  private static final int LENGTH_MAX = 600;

  private DisplayText() {}

  /** For a program's output in a member's status, which is lost if it exceeds one message. */
  public static String shortened(String text) {
    return text.codePointCount(0, text.length()) > LENGTH_MAX
        ? text.substring(0, text.offsetByCodePoints(0, LENGTH_MAX)) + "..."
        : text;
  }

  /** A measured time, such as {@code 350 ms}, {@code 3 s} or {@code 14.7 s}. */
  public static String duration(Duration time) {
    if (time.toMillis() < 1000) {
      return time.toMillis() + " ms";
    }
    var tenths = (time.toMillis() + 50) / 100;
    return tenths / 10 + (tenths % 10 == 0 ? "" : "." + tenths % 10) + " s";
  }

  /** For a member's {@code state}. */
  public static String memberState(String state) {
    return state.equals("not heard") ? "unreachable" : state;
  }

  /** For {@code FailoverPhase.text}: a noun in lower case. */
  public static String phase(String phase) {
    return PHASES.getOrDefault(phase, phase);
  }

  /** For {@code Failover.State.text}. */
  public static String outcome(String outcome) {
    return OUTCOMES.getOrDefault(outcome, outcome);
  }

  /** For {@code Failover.cause}, which is also the reason of a history entry. */
  public static String cause(String cause) {
    if (cause.endsWith(AFTER_OTHERS)) {
      return cause(cause.substring(0, cause.length() - AFTER_OTHERS.length()))
          + ", and no better candidate was elected";
    }
    return Arrays.stream(cause.split(": ", -1))
        .map(DisplayText::link)
        .collect(Collectors.joining(": "));
  }

  /** The released words for a reason to step down, which becomes part of a {@link #cause}. */
  public static String stored(String reason) {
    return reason.replaceFirst("^" + NOT_ACCEPTING, NOT_ACCEPTING_STORED);
  }

  private static String link(String text) {
    return CAUSES
        .getOrDefault(text, text)
        .replaceFirst("^handing over to ", "switchover to ")
        .replaceFirst(" is used here already$", " already exists on this member")
        .replaceFirst("^" + NOT_ACCEPTING_STORED, NOT_ACCEPTING)
        .replaceFirst(" has given up$", " released the leader key");
  }
}
