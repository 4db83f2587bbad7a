package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.util.Optional;

/** Short questions to the PgBouncers of this host. They block. */
public record LocalPoolers(PostgresHost host, DynamicSettings dynamic) {
  /** Returns a sentence if something is wrong. */
  public interface Question {
    Optional<String> ask(Console console) throws IOException;
  }

  /** The first answer, or why a PgBouncer has given none. */
  public Optional<String> ask(Question question) {
    if (!(host.resources().tools().find()
        instanceof PostgresInstallation.Search.Found(var tools))) {
      return Optional.empty();
    }
    for (var socket : EffectiveRouting.of(host.agent(), dynamic).pgBouncer().sockets()) {
      try (var console = new Console(Console.command(tools, socket))) {
        var answer = question.ask(console);
        if (answer.isPresent()) {
          return answer;
        }
      } catch (IOException e) {
        return Optional.of(
            "could not check PgBouncer at %s: %s. Run `matriarch doctor`."
                .formatted(socket, e.getMessage()));
      }
    }
    return Optional.empty();
  }
}
