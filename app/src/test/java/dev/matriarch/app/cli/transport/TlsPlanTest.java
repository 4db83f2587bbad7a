package dev.matriarch.app.cli.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.app.doctor.MemberAgents.Agent;
import dev.matriarch.protocol.settings.Security;
import java.net.URI;
import java.util.List;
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

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void tlsStaysOnWhileASecurityKeyNeedsIt(boolean restapiTls, boolean verifyServers) {
    var security = new Security(restapiTls, verifyServers, false);
    var off = new TlsPlan(false, List.of());

    assertThatThrownBy(() -> off.requireAllowedBy(security))
        .hasMessageContaining("depend on cluster.tls");
    off.requireAllowedBy(Security.OFF);
    new TlsPlan(true, List.of()).requireAllowedBy(security);
  }

  private static Agent agent(String name) {
    var role = name.equals("P") ? "primary" : "replica";
    return new Agent(
        name,
        URI.create("http://" + name),
        JsonNodeFactory.instance.objectNode().put("role", role));
  }
}
