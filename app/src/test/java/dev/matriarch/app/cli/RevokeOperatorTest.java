package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.tls.CertificatesResponse;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.certificate.CertificateFacts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Alice has logged in on the standby. The leader is an agent that records no logins. */
class RevokeOperatorTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [{"name": "a", "role": "leader", "api_url": "http://AGENT/patroni"},
       {"name": "b", "role": "replica", "api_url": "STANDBY/patroni"}, {"name": "c", "state": "not heard"}]}
      """;
  private static final String WITHOUT_LOGINS =
      """
      {"current": [], "revocations": [], "virtualIps": [], "pending": [], "warnings": [], "operators": []}
      """;

  private static Invoked certificate(String... words) throws IOException {
    var alice = new CertificateFacts(true, "alice", "key", 1, 4_000_000_000L);
    var known =
        new CertificatesResponse(
            List.of(), Set.of(), List.of(), List.of(), List.of(), List.of(alice));
    try (var b =
            RecordedAgent.start(
                Map.of("/certificates", PlainJson.MAPPER.writeValueAsString(known)));
        var a =
            RecordedAgent.start(
                Map.of(
                    "/certificates",
                    WITHOUT_LOGINS,
                    "/cluster",
                    CLUSTER.replace("STANDBY", b.url())))) {
      return Invoked.run(
          Stream.of(new String[] {"certificate"}, words, new String[] {"--url", a.url()})
              .flatMap(Stream::of)
              .toArray(String[]::new));
    }
  }

  @Test
  void anOperatorWhoHasLoggedInOnAnyMemberIsListedAndRevoked() throws IOException {
    assertThat(certificate("list", "-f", "tsv").out()).contains("operator\talice\tvalid");
    assertThat(certificate("revoke", "--operator", "alice", "--force"))
        .isEqualTo(new Invoked(0, "Revoked the certificates of operator alice.\n", ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Alice", "alcie"})
  void aMisspelledNameIsNotConfirmed(String name) throws IOException {
    var invoked = certificate("revoke", "--operator", name, "--force");

    assertThat(invoked.err())
        .startsWith(
            "warning: no certificate of operator %s is known, only of alice.".formatted(name));
    assertThat(invoked.out()).contains("matches no known certificate").doesNotContain("Revoked");
  }
}
