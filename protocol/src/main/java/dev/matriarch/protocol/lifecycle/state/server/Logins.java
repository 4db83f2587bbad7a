package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import java.time.Duration;
import java.util.Optional;

/**
 * The test logins on the running server.
 *
 * @param since the first of the answers that were like the {@code last}
 * @param at the time of the {@code last}
 * @param rejectedSince the first of the errors, of whatever kind, that no client gets past
 * @param usedAt when an application last began a statement
 */
public record Logins(
    Optional<LoginAnswer> last,
    Duration since,
    Duration at,
    Optional<Duration> rejectedSince,
    Duration usedAt) {

  public static final Logins NONE =
      new Logins(Optional.empty(), Duration.ZERO, Duration.ZERO, Optional.empty(), Duration.ZERO);

  /** The next attempt has ended by then. */
  public static final Duration ANSWER_HOLDS = Duration.ofSeconds(20);

  public Logins answered(LoginAnswer answer, Duration now) {
    var isSame = last.filter(it -> fault(it).equals(fault(answer))).isPresent();
    var used =
        answer instanceof LoginAnswer.Accepted accepted
            ? accepted.lastQuery().map(now::minus).filter(it -> it.compareTo(usedAt) > 0)
            : Optional.<Duration>empty();
    var rejected =
        fault(answer)
            .filter(it -> it.isOutage() && it.isAnswer())
            .map(_ -> rejectedSince.orElse(now));
    return new Logins(
        Optional.of(answer), isSame ? since : now, now, rejected, used.orElse(usedAt));
  }

  public Optional<LoginAnswer.Accepted> accepted() {
    return last.map(it -> it instanceof LoginAnswer.Accepted accepted ? accepted : null);
  }

  /** The failure, if attempts that were this far apart have had it, and all in between. */
  public Optional<LoginAnswer.Failed> failedFor(Duration time) {
    return last.filter(_ -> at.minus(since).compareTo(time) >= 0)
        .map(it -> it instanceof LoginAnswer.Failed failed ? failed : null);
  }

  /** As {@link #failedFor}, but errors may alternate, as they do on a full disk. */
  public Optional<LoginAnswer.Failed> outageFor(Duration time) {
    return failedFor(Duration.ZERO)
        .filter(it ->
            it.fault().isOutage() && at.minus(rejectedSince.orElse(since)).compareTo(time) >= 0);
  }

  public Optional<LoginFault> fault() {
    return last.flatMap(Logins::fault);
  }

  private static Optional<LoginFault> fault(LoginAnswer answer) {
    return answer instanceof LoginAnswer.Failed it ? Optional.of(it.fault()) : Optional.empty();
  }
}
