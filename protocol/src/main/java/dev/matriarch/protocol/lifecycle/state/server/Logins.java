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
 * @param usedAt when an application last began a statement
 */
public record Logins(Optional<LoginAnswer> last, Duration since, Duration at, Duration usedAt) {

  public static final Logins NONE =
      new Logins(Optional.empty(), Duration.ZERO, Duration.ZERO, Duration.ZERO);

  /** The next attempt has ended by then. */
  public static final Duration ANSWER_HOLDS = Duration.ofSeconds(20);

  public Logins answered(LoginAnswer answer, Duration now) {
    var isSame = last.filter(it -> fault(it).equals(fault(answer))).isPresent();
    var used =
        answer instanceof LoginAnswer.Accepted accepted
            ? accepted.lastQuery().map(now::minus).filter(it -> it.compareTo(usedAt) > 0)
            : Optional.<Duration>empty();
    return new Logins(Optional.of(answer), isSame ? since : now, now, used.orElse(usedAt));
  }

  public Optional<LoginAnswer.Accepted> accepted() {
    return last.map(it -> it instanceof LoginAnswer.Accepted accepted ? accepted : null);
  }

  /** The failure, if attempts that were this far apart have had it, and all in between. */
  public Optional<LoginAnswer.Failed> failedFor(Duration time) {
    return last.filter(_ -> at.minus(since).compareTo(time) >= 0)
        .map(it -> it instanceof LoginAnswer.Failed failed ? failed : null);
  }

  public Optional<LoginFault> fault() {
    return last.flatMap(Logins::fault);
  }

  private static Optional<LoginFault> fault(LoginAnswer answer) {
    return answer instanceof LoginAnswer.Failed it ? Optional.of(it.fault()) : Optional.empty();
  }
}
