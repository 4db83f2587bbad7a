package dev.matriarch.postgres;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A program of the operator for whose end the agent waits.
 *
 * @param words the program and its arguments
 * @param osUser see {@link PgCommand}
 */
public record Script(List<String> words, Map<String, String> environment, Optional<String> osUser) {
  public Script {
    words = List.copyOf(words);
    environment = Map.copyOf(environment);
  }

  /** One of the configured ones, as PostgreSQL's user; it gets no arguments of the agent's. */
  public static Optional<Script> of(
      AgentSettings agent,
      DynamicSettings dynamic,
      Function<ScriptSettings, Optional<List<String>>> which) {
    return which
        .apply(agent.scripts().over(dynamic))
        .map(it ->
            new Script(
                it, Map.of(), OsUser.of(agent.postgresql().orElseThrow().dataDir()).switchTo()));
  }

  /**
   * Runs it, and ends it with all that it has started if it takes longer.
   *
   * @return what went wrong, to be said after its name; empty: it has exited with 0
   */
  public Optional<String> problem(Duration limit) {
    return switch (new PgCommand(osUser, words, environment).run(limit)) {
      case PgCommand.Result.Exited(var code, _, _) when code == 0 -> Optional.empty();
      case PgCommand.Result.Exited(var code, _, var said) ->
          Optional.of("exited with status %d: %s".formatted(code, said));
      case PgCommand.Result.TimedOut(var after, _) ->
          Optional.of("timed out after %s s".formatted(after.toMillis() / 1000.0));
      case PgCommand.Result.NotRun(var reason) -> Optional.of("did not complete: " + reason);
    };
  }
}
