package dev.matriarch.postgres.data;

import dev.matriarch.postgres.connection.SessionSettings;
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

/**
 * Runs SQL on stopped data in single-user mode, which needs no credentials.
 *
 * @param agentDir the agent's own directory, for the file with the statement
 */
public record SingleUser(PgBinaries binaries, OsUser user, Path dataDir, Path agentDir) {
  /** Ample, because the server was stopped cleanly and needs no recovery. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The statement can contain a password verifier that must not be logged. */
  private static final List<String> SETTINGS =
      List.of(
          "exit_on_error=on",
          "standard_conforming_strings=on",
          "log_destination=stderr",
          "logging_collector=off",
          "log_min_error_statement=panic",
          "log_min_messages=warning",
          "synchronous_standby_names=");

  /** The SQL must have no empty line within a statement. The result has the output. */
  public Outcome run(String sql) {
    try (var statement = SecretFile.of(agentDir, sql, user.switchTo())) {
      var argv = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" <\"$0\""));
      argv.addAll(
          List.of(
              statement.path().toString(),
              binaries.program("postgres"),
              "--single",
              "-j",
              "-D",
              dataDir.toString()));
      SessionSettings.forSuperusersProgram(binaries.version().traits())
          .forEach((name, value) -> argv.addAll(List.of("-c", name + "=" + value)));
      SETTINGS.forEach(it -> argv.addAll(List.of("-c", it)));
      argv.add("postgres");
      var command = new PgCommand(user.switchTo(), argv, user.environment());
      return switch (command.run(TIMEOUT)) {
        case PgCommand.Result.Exited(var code, var output, _) when code == 0 ->
            new Outcome.Done(output);
        case PgCommand.Result.Exited(_, _, var said) -> new Outcome.Failed(said);
        case PgCommand.Result.TimedOut(var after, _) ->
            new Outcome.Failed("timed out after " + after);
        case PgCommand.Result.NotRun(var reason) -> new Outcome.Failed(reason);
      };
    } catch (IOException e) {
      return new Outcome.Failed(e.toString());
    }
  }
}
