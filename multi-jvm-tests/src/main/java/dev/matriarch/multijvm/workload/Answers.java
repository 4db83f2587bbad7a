package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.testkit.RowWriter;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Classifies the outcome of an operation. An error is a definite failure only if the server reports
 * it before it could have committed; otherwise the outcome is unknown.
 */
final class Answers {

  /**
   * The SQLSTATE classes that imply a rollback. Class 57 is omitted because a session may be
   * canceled or terminated just after its commit; 08, 58 and XX are ambiguous too.
   */
  private static final Set<String> ROLLED_BACK = Set.of("22", "23", "25", "40", "42", "53", "55");

  private static final String COMPLETION_UNKNOWN = "40003";

  private Answers() {}

  /** The outcome of an error in a COMMIT or an autocommit statement. */
  static Outcome broken(SQLException e) {
    return isRolledBack(e) ? new Outcome.Failed(describe(e)) : new Outcome.Unknown(describe(e));
  }

  /** The outcome of an error before COMMIT was sent. */
  static Outcome notCommitted(SQLException e) {
    return new Outcome.Failed(describe(e));
  }

  static boolean isReadOnly(Outcome outcome) {
    return outcome instanceof Outcome.Failed(var why) && why.startsWith(RowWriter.READ_ONLY);
  }

  private static boolean isRolledBack(SQLException e) {
    var severity =
        e instanceof PSQLException server
            ? Optional.ofNullable(server.getServerErrorMessage())
                .map(ServerErrorMessage::getSeverity)
            : Optional.<String>empty();
    var state = Optional.ofNullable(e.getSQLState()).orElse("");
    return severity.filter("ERROR"::equals).isPresent()
        && state.length() == 5
        && ROLLED_BACK.contains(state.substring(0, 2))
        && !state.equals(COMPLETION_UNKNOWN);
  }

  private static String describe(SQLException e) {
    var state = Optional.ofNullable(e.getSQLState()).map(it -> it + " ").orElse("");
    return state + Optional.ofNullable(e.getMessage()).orElse("").lines().findFirst().orElse("");
  }
}
