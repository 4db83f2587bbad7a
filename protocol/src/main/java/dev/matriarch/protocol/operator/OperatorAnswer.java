package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import java.time.Duration;
import java.util.Optional;

/**
 * The result of an {@link OperatorRequest}.
 *
 * @param text the message for the operator
 * @param code the name of a {@link RefusalCode}; a text, because other versions know other codes
 */
public record OperatorAnswer(Result result, String text, Optional<String> code) {
  /** Patroni's text, which notes may follow. */
  public static final String RESTARTED = "restarted successfully";

  private static final Duration PATIENCE_AT_LEAST = Duration.ofSeconds(20);

  public OperatorAnswer(Result result, String text) {
    this(result, text, Optional.empty());
  }

  public enum Result {
    /** The request was carried out. */
    DONE,

    /** Nothing was done: a condition is not met. */
    NOT_POSSIBLE,

    /** Nothing was done: another request is being carried out, or came first. */
    BUSY,

    /** Nothing was done: the request is invalid. */
    WRONG,

    /** It was tried, and did not succeed. */
    FAILED,

    /** The outcome is unknown; the request may still succeed. */
    UNKNOWN
  }

  public OperatorAnswer with(RefusalCode refusal) {
    return new OperatorAnswer(result, text, Optional.of(refusal.text()));
  }

  public OperatorAnswer withNote(Optional<String> note) {
    return note.map(it -> new OperatorAnswer(result, text + "; " + it, code)).orElse(this);
  }

  public static OperatorAnswer notPossible(String text) {
    return new OperatorAnswer(Result.NOT_POSSIBLE, text);
  }

  public static OperatorAnswer noLeader() {
    return notPossible("leader name does not match");
  }

  /** A success, because the cluster is where {@code leave-etcd} would take it. */
  public static OperatorAnswer withoutEtcd() {
    return new OperatorAnswer(
        Result.DONE, Request.LEAVE_ETCD.refusal(Backend.ELECTION).orElseThrow());
  }

  public static OperatorAnswer busy() {
    return new OperatorAnswer(
        Result.BUSY, "another switchover is in progress. Wait until it has finished.");
  }

  /**
   * The answer once there is a new leader.
   *
   * @param meant the intended successor
   */
  public static OperatorAnswer done(SwitchoverRequest.Kind kind, NodeId meant, NodeId leader) {
    var text =
        leader.equals(meant)
            ? "Successfully %s to \"%s\"".formatted(kind.participle(), leader)
            : "%s to \"%s\" instead of \"%s\""
                .formatted(SwitchoverRequest.Kind.capital(kind.participle()), leader, meant);
    return new OperatorAnswer(Result.DONE, text);
  }

  public static OperatorAnswer failed(SwitchoverRequest.Kind kind, String why) {
    return new OperatorAnswer(Result.FAILED, "%s failed: %s".formatted(kind.title(), why));
  }

  public static OperatorAnswer unknown(String what, Duration waited) {
    return new OperatorAnswer(
        Result.UNKNOWN,
        "%s status unknown after %d seconds; operation may still be in progress"
            .formatted(SwitchoverRequest.Kind.capital(what), waited.toSeconds()));
  }

  /** How long an operator waits for an answer. */
  public static Duration timeout(Duration loopWait) {
    var twoLoops = loopWait.multipliedBy(2);
    return twoLoops.compareTo(PATIENCE_AT_LEAST) > 0 ? twoLoops : PATIENCE_AT_LEAST;
  }

  public static OperatorAnswer agentIsStarting() {
    return notPossible("the agent is starting. Try again in a moment.").with(RefusalCode.TRY_AGAIN);
  }
}
