package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A configuration that would give a new cluster away. */
@Tag("postgres")
class BootstrapRefusalTest {
  private final ActorTestKit kit = TestSystem.create();

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void aLeaderWithAnExamplePasswordCreatesNoData() throws Exception {
    var rewind = "    rewind: {username: rewinder, password: change-me}\n";
    try (var host = new TestHost("a", TestPlace.directory("matriarch-actors"), "", rewind)) {
      var agent = new TestAgent(kit, host, new TestAgent.Hub(kit));

      agent.leads(agent.record(1, host.name(), 1, Optional.empty()));

      TestHost.eventually(
          "the refusal",
          () ->
              agent.view.get().stream()
                  .flatMap(it -> it.self().trouble().stream())
                  .anyMatch(it -> it.contains("rewind.password is a publicly known")));
      assertThat(host.dataDir().resolve("PG_VERSION")).doesNotExist();
    }
  }
}
