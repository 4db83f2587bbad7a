package dev.matriarch.protocol.status.failover;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.model.PlainText;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of an agent's rehearsal of a fence and a promotion on its standby. It informs
 * operators, and can prevent a switchover; no election depends on it.
 *
 * @param recent whether a rehearsal has finished recently, by the clock of that agent
 * @param fenceFailure why the standby cannot be fenced, in one line
 * @param promotionFailure why the standby cannot be promoted, in one line
 * @param replicationFailure why it could neither fetch WAL from another standby nor follow it after
 *     a failover, in one line
 */
public record Rehearsal(
    boolean recent,
    Optional<String> fenceFailure,
    Optional<String> promotionFailure,
    Optional<String> replicationFailure) {
  public static final Rehearsal PENDING = new Rehearsal(false, Optional.empty(), Optional.empty());
  public static final Rehearsal PASSED = new Rehearsal(true, Optional.empty(), Optional.empty());

  /** The output of a program can be long, and a status is sent every second. */
  private static final int REASON_LENGTH_MAX = 600;

  public Rehearsal {
    fenceFailure = fenceFailure.map(Rehearsal::oneLine);
    promotionFailure = promotionFailure.map(Rehearsal::oneLine);
    replicationFailure = replicationFailure.map(Rehearsal::oneLine);
  }

  /** One in which no other standby refused the replication login. */
  public Rehearsal(
      boolean recent, Optional<String> fenceFailure, Optional<String> promotionFailure) {
    this(recent, fenceFailure, promotionFailure, Optional.empty());
  }

  /** What failed and why, worded to follow the member's name; empty: nothing failed. */
  @JsonIgnore
  public Optional<String> failure() {
    var local =
        fenceFailure.equals(promotionFailure)
            ? Stream.of(fenceFailure.map(it -> "cannot be fenced or promoted: " + it))
            : Stream.of(
                fenceFailure.map(it -> "cannot be fenced: " + it),
                promotionFailure.map(it -> "cannot be promoted: " + it));
    var replication = replicationFailure.map(it -> "cannot replicate after a failover: " + it);
    return Stream.concat(local.flatMap(Optional::stream), replication.stream())
        .reduce((first, second) -> first + "; and " + second);
  }

  private static String oneLine(String reason) {
    var line = PlainText.compact(reason);
    return line.length() > REASON_LENGTH_MAX
        ? line.substring(0, REASON_LENGTH_MAX - 3) + "..."
        : line;
  }
}
