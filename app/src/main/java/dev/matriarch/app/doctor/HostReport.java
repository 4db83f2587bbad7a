package dev.matriarch.app.doctor;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.tls.PublicCredentials;
import dev.matriarch.config.json.PlainJson;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of the checks on one host, and the body of {@code POST /doctor}.
 *
 * @param postgres the version of the installed PostgreSQL, {@code 17.2}
 * @param tls empty if the host or its configuration could not be read
 * @param settings see {@link SharedSettings}
 */
public record HostReport(
    List<Finding> findings,
    Optional<String> postgres,
    Optional<Tls> tls,
    Map<String, String> settings) {
  /**
   * TLS between the agents.
   *
   * @param inUse by the running agent
   * @param files what the configuration file names; empty without {@code cluster.tls}
   */
  public record Tls(boolean inUse, Optional<PublicCredentials> files) {}

  public static HostReport of(List<Finding> findings) {
    return new HostReport(findings, Optional.empty(), Optional.empty(), Map.of());
  }

  public HostReport and(List<Finding> more) {
    return new HostReport(
        Stream.concat(findings.stream(), more.stream()).toList(), postgres, tls, settings);
  }

  public Map<String, Object> json() {
    var json = new LinkedHashMap<String, Object>();
    json.put("findings", findings.stream().map(Finding::json).toList());
    postgres.ifPresent(it -> json.put("postgresql_version", it));
    tls.ifPresent(it -> json.put("cluster_tls_in_use", it.inUse()));
    tls.flatMap(Tls::files).ifPresent(it -> json.put("cluster_tls", it.json()));
    json.put("settings", settings);
    return json;
  }

  /** Has an agent check its host. If it does not, the only finding says why. */
  static HostReport ask(AgentClient agents, String name, URI agent) {
    Finding failure;
    try {
      var reply = agents.post(Optional.of(agent), "/doctor", Map.of());
      if (reply.status() == 200) {
        return parse(PlainJson.MAPPER.readTree(reply.text()));
      }
      failure = refusal(reply);
    } catch (CliFailure | JsonProcessingException | IllegalArgumentException e) {
      failure =
          Check.AGENT.error("the host was not checked: " + e.getMessage(), "See the agent's log.");
    }
    return of(List.of(failure.about(name)));
  }

  private static Finding refusal(AgentClient.Reply reply) {
    var text = "the host was not checked: status %d, %s".formatted(reply.status(), reply.text());
    return switch (reply.status()) {
      case 401, 403 ->
          Check.LOGINS.error(
              text,
              "Use -c with a file that has the REST API's login, on a host that restapi.allowlist"
                  + " permits. All members need the same restapi.authentication.");
      case 501 ->
          Check.AGENT.unknown(
              "the host was not checked: it runs Patroni", "Replace Patroni with the agent.");
      default -> Check.AGENT.error(text, "See the agent's log.");
    };
  }

  private static HostReport parse(JsonNode json) {
    var files = json.optional("cluster_tls").map(PublicCredentials::parse);
    return new HostReport(
        json.path("findings").valueStream().map(Finding::parse).toList(),
        json.optional("postgresql_version").map(JsonNode::asText),
        json.optional("cluster_tls_in_use").map(it -> new Tls(it.asBoolean(), files)),
        json.path("settings")
            .propertyStream()
            .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().asText())));
  }
}
