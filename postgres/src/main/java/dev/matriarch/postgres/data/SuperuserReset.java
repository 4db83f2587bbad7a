package dev.matriarch.postgres.data;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.util.PasswordUtil;

/**
 * Creates or updates the configured superuser in restored data, in single-user mode, so that the
 * backup's credentials are not needed.
 *
 * @param agentDir the agent's own directory, for the file with the statement
 */
public record SuperuserReset(
    PgBinaries binaries, OsUser user, Path dataDir, Path agentDir, Credentials superuser) {
  /** Ample, because the server was stopped cleanly and needs no recovery. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /**
   * The statement must be able to write, and contains a password verifier that must not be logged.
   */
  private static final List<String> SETTINGS =
      List.of(
          "default_transaction_read_only=off",
          "standard_conforming_strings=on",
          "statement_timeout=0",
          "log_destination=stderr",
          "logging_collector=off",
          "log_min_duration_statement=-1",
          "log_min_error_statement=panic",
          "log_statement=none",
          "synchronous_standby_names=");

  public Outcome run() {
    return run("");
  }

  /** Also runs this SQL, which must have no empty line. */
  public Outcome run(String sql) {
    try (var statement = SecretFile.of(agentDir, statement() + sql, user.switchTo())) {
      var argv = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" <\"$0\""));
      argv.addAll(
          List.of(
              statement.path().toString(),
              binaries.program("postgres"),
              "--single",
              "-j",
              "-D",
              dataDir.toString()));
      SETTINGS.forEach(it -> argv.addAll(List.of("-c", it)));
      argv.add("postgres");
      var command = new PgCommand(user.switchTo(), argv, user.environment());
      return switch (command.run(TIMEOUT)) {
        case PgCommand.Result.Exited(var code, _, var said)
            when code == 0 && !said.contains("ERROR:") ->
            new Outcome.Done("the superuser is " + superuser.username());
        case PgCommand.Result.Exited(_, _, var said) -> failed(said);
        case PgCommand.Result.TimedOut(var after, _) -> failed("timed out after " + after);
        case PgCommand.Result.NotRun(var reason) -> failed(reason);
      };
    } catch (IOException e) {
      return failed(e.toString());
    }
  }

  private Outcome failed(String why) {
    return new Outcome.Failed(
        "could not set the password of the superuser %s: %s".formatted(superuser.username(), why));
  }

  private String statement() {
    var name = '"' + superuser.username().replace("\"", "\"\"") + '"';
    var password =
        superuser
            .password()
            .map(it -> " PASSWORD " + literal(PasswordUtil.encodeScramSha256(it.toCharArray())))
            .orElse("");
    var body =
        "BEGIN IF NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = %s) THEN CREATE ROLE %s; END IF; ALTER ROLE %s LOGIN SUPERUSER%s; END"
            .formatted(literal(superuser.username()), name, name, password);
    return "DO %s;%n%n".formatted(literal(body));
  }

  private static String literal(String text) {
    return "'" + text.replace("'", "''") + "'";
  }
}
