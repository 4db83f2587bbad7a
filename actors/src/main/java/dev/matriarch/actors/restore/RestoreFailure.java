package dev.matriarch.actors.restore;

import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.SQLException;

/** A step of a restore did not succeed; the message is for the operator. */
final class RestoreFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  RestoreFailure(String message) {
    super(message);
  }

  static void unless(Outcome outcome) {
    if (outcome instanceof Outcome.Failed(var reason)) {
      throw new RestoreFailure(reason);
    }
  }

  static String reason(Throwable failure) {
    return switch (failure) {
      case RestoreFailure _, PgBackRest.Failure _ -> String.valueOf(failure.getMessage());
      case SQLException _ -> "could not query PostgreSQL: " + failure.getMessage();
      default -> failure.toString();
    };
  }
}
