package dev.matriarch.postgres.sql;

import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Turns the driver's errors into a {@link LoginFault}, for all of the agent's probes. */
final class LoginErrors {

  private static final int REASON_MAX = 200;

  /** Such as {@code base/5}. Messages are translated, but paths are not. */
  private static final Pattern DATA_PATH = Pattern.compile("\\b(base|global|pg_tblspc)/\\w");

  private LoginErrors() {}

  static LoginAnswer.Failed classify(SQLException e) {
    var fault = fault(e);
    var why =
        fault == LoginFault.SILENT
            ? "PostgreSQL does not respond"
            : Objects.requireNonNullElse(e.getMessage(), e.toString())
                .lines()
                .findFirst()
                .orElse("");
    return new LoginAnswer.Failed(fault, why.substring(0, Math.min(REASON_MAX, why.length())));
  }

  private static LoginFault fault(SQLException e) {
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof SocketTimeoutException) {
        return LoginFault.SILENT;
      }
    }
    var error =
        Optional.ofNullable(e instanceof PSQLException it ? it.getServerErrorMessage() : null);
    return LoginFault.of(
        Objects.requireNonNullElse(e.getSQLState(), ""),
        error.map(ServerErrorMessage::getFile).orElse(""),
        error
            .filter(it -> DATA_PATH.matcher(it.getMessage() + " " + it.getDetail()).find())
            .isPresent());
  }
}
