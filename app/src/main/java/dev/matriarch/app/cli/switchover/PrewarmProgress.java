package dev.matriarch.app.cli.switchover;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.prewarm.PrewarmRules;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Shows how far the candidates have prewarmed their caches, while a switchover waits for that. */
public record PrewarmProgress(AgentClient agents, Optional<String> candidate, PrintWriter out) {
  private static final Duration EVERY = Duration.ofSeconds(3);

  /** Sends the request, which must name its agent, and prints the progress until it is answered. */
  public <T> T during(Supplier<T> request) {
    var reply = new FutureTask<T>(request::get);
    Thread.ofPlatform().daemon().start(reply);
    while (true) {
      try {
        return reply.get(EVERY.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        print();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
      } catch (InterruptedException _) {
        throw CliFailure.interrupted();
      }
    }
  }

  private void print() {
    try {
      for (var member : agents.members().members()) {
        var name = member.name();
        var prewarm = member.prewarm().filter(ClusterReport.Prewarm::inProgress);
        if (prewarm.isPresent() && candidate.orElse(name).equals(name)) {
          out.println(
              "Prewarming %s: %d%% warm, %d MB to read (time limit: %d s)"
                  .formatted(
                      name,
                      prewarm.get().percent(),
                      prewarm.get().pendingBytes() >> 20,
                      PrewarmRules.SWITCHOVER_WAIT.toSeconds()));
          out.flush();
        }
      }
    } catch (CliFailure _) {
      // Only the answer to the request decides the outcome.
    }
  }
}
