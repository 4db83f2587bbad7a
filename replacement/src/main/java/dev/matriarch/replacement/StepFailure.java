package dev.matriarch.replacement;

import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.SQLException;
import java.util.List;

/** A step of a restore or an upgrade did not succeed; the message is for the operator. */
public final class StepFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Another failure whose message is for the operator. */
  public interface Explained {}

  public StepFailure(String message) {
    super(message);
  }

  public static void unless(Outcome outcome) {
    if (outcome instanceof Outcome.Failed(var reason)) {
      throw new StepFailure(reason);
    }
  }

  /** Fails with one line for each problem. */
  public static void ifAny(List<String> problems) {
    if (!problems.isEmpty()) {
      throw new StepFailure(String.join("\n", problems));
    }
  }

  public static OperatorAnswer answer(Throwable failure) {
    return new OperatorAnswer(
        failure instanceof StepFailure ? Result.NOT_POSSIBLE : Result.FAILED, reason(failure));
  }

  public static String reason(Throwable failure) {
    return switch (failure) {
      case StepFailure _, Explained _ -> String.valueOf(failure.getMessage());
      case SQLException _ -> "could not query PostgreSQL: " + failure.getMessage();
      default -> failure.toString();
    };
  }
}
