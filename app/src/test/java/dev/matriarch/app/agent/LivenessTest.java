package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class LivenessTest {
  private static final Duration EVERY = Duration.ofMillis(1);
  private static final int ROUNDS = 100;

  private final ActorSystem<String> system =
      ActorSystem.create(
          Behaviors.empty(),
          "liveness",
          ConfigFactory.parseString("pekko.actor.provider = local")
              .withFallback(ConfigFactory.load()));
  private final CompletableFuture<Boolean> never = new CompletableFuture<>();
  private final CompletableFuture<Boolean> answer = CompletableFuture.completedFuture(true);
  private final AtomicInteger pings = new AtomicInteger();

  @AfterEach
  void end() {
    never.complete(true);
    system.terminate();
  }

  @Test
  void actorsThatStopAnsweringEndTheWait() {
    assertFails(() -> pings.getAndIncrement() == 0 ? answer : never);
  }

  @Test
  void aFirstAnswerThatArrivesInTheMiddleOfARoundEndsTheStart() {
    var first = new CompletableFuture<Boolean>();
    var rounds = new AtomicInteger();
    Supplier<Duration> limit =
        () -> {
          if (first.complete(true)) {
            Liveness.DISPATCHERS.forEach(this::awaitIdle);
          }
          assertThat(rounds.incrementAndGet()).isLessThan(10 * ROUNDS);
          return EVERY.multipliedBy(ROUNDS);
        };
    var liveness =
        new Liveness(() -> pings.getAndIncrement() == 0 ? first : never, EVERY, limit, () -> false);
    assertThatIllegalStateException().isThrownBy(() -> liveness.awaitTermination(system));
  }

  private void awaitIdle(String dispatcher) {
    var executor = system.dispatchers().lookup(DispatcherSelector.fromConfig(dispatcher));
    CompletableFuture.runAsync(() -> {}, executor).join();
  }

  @Test
  void aHungElectionEndsTheWaitAlthoughTheOtherActorsAnswer() {
    var election = DispatcherSelector.fromConfig("matriarch.election-dispatcher");
    assertFails(() -> {
      if (pings.getAndIncrement() == 1) {
        system.dispatchers().lookup(election).execute(never::join);
      }
      return answer;
    });
  }

  @Test
  void aSlowStartHasNoLimit() throws InterruptedException {
    assertOutlastsTheLimit(() -> never);
  }

  @Test
  void aLongShutdownHasNoLimit() throws InterruptedException {
    assertOutlastsTheLimit(() -> pings.getAndIncrement() == 0 ? answer : never);
  }

  @Test
  void theLimitOutlastsTheLease() {
    assertThat(Liveness.limitFor(Duration.ofSeconds(5))).hasSeconds(30);
    assertThat(Liveness.limitFor(Duration.ofSeconds(90))).hasSeconds(92);
  }

  private void assertFails(Supplier<CompletionStage<?>> ping) {
    var liveness = new Liveness(ping, EVERY, () -> EVERY.multipliedBy(ROUNDS), () -> false);
    assertThatIllegalStateException()
        .isThrownBy(() -> liveness.awaitTermination(system))
        .withMessageContaining("have not responded");
  }

  /** The shutdown begins with the second ping. */
  private void assertOutlastsTheLimit(Supplier<CompletionStage<?>> ping)
      throws InterruptedException {
    var rounds = new AtomicInteger();
    Supplier<Duration> limit =
        () -> {
          if (rounds.incrementAndGet() == ROUNDS) {
            system.terminate();
          }
          return EVERY;
        };
    new Liveness(ping, EVERY, limit, () -> pings.get() > 1).awaitTermination(system);
    assertThat(rounds).hasValueGreaterThanOrEqualTo(ROUNDS);
  }
}
