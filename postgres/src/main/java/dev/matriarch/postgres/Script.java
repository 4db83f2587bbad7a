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
 * An operator's script that the agent runs to completion.
 *
 * @param words the program and its arguments
 * @param osUser see {@link PgCommand}
 */
public record Script(List<String> words, Map<String, String> environment, Optional<String> osUser) {
  public Script {
    words = List.copyOf(words);
    environment = Map.copyOf(environment);
  }

  /** A configured script, which runs as PostgreSQL's user without additional arguments. */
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
   * Runs the script, and kills it with its descendants after {@code limit}.
   *
   * @return the failure, worded to follow the script's name; empty if it exited with 0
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
