package dev.matriarch.app.cli.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.app.doctor.MemberAgents.Agent;
import java.net.URI;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsPlanTest {
  @ParameterizedTest
  @CsvSource({
    "P, 1, P",
    "P a, 2, a P",
    "P a b, 3, a P b",
    "a b c P, 4, a b P c",
    "a b c d P, 5, a b P c d",
    "b P, 3, P b",
    "b, 3, b",
    "d P, 5, P d"
  })
  void thePrimaryRestartsWhenItCompletesTheNewMajority(String pending, int members, String order) {
    var agents = Stream.of(pending.split(" ")).map(TlsPlanTest::agent).toList();

    assertThat(TlsPlan.ordered(agents, members)).map(Agent::name).containsExactly(order.split(" "));
  }

  private static Agent agent(String name) {
    var role = name.equals("P") ? "primary" : "replica";
    return new Agent(
        name,
        URI.create("http://" + name),
        JsonNodeFactory.instance.objectNode().put("role", role));
  }
}
