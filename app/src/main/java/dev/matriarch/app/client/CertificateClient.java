package dev.matriarch.app.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.app.tls.CertificatesResponse;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.certificate.CertificateFacts;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Requests to {@code POST /certificates}, on the leader if there is one. A refusal is a {@link
 * CliFailure}.
 */
public record CertificateClient(AgentClient agents, PrintWriter out, PrintWriter err) {
  private static final String PATH = "/certificates";
  private static final Map<String, String> LIST = Map.of("action", "list");

  /** A removed member has to lose its vote first, and the CA's clock may be a little ahead. */
  private static final Duration SETTLED = Duration.ofSeconds(10);

  private static final Duration RETRY = Duration.ofMillis(250);
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(5);

  /** False for a cluster without {@code cluster.tls}. */
  public boolean hasTls() {
    return agents.post(leader(), PATH, LIST).status() != 404;
  }

  public CertificatesResponse list() {
    return send(leader(), LIST);
  }

  /** The certificates with which operators have logged in on the members that respond. */
  public List<CertificateFacts> operators() {
    var all = new LinkedHashSet<CertificateFacts>();
    for (var member : agents.cluster().members()) {
      try {
        if (!member.isUnreachable()) {
          all.addAll(
              read(agents.post(AgentClient.addressOf(member), PATH, LIST, LIST_TIMEOUT))
                  .operators());
        }
      } catch (CliFailure _) {
        // An operator who is known only there counts as unknown.
      }
    }
    return List.copyOf(all);
  }

  /**
   * Turns to the agent that knows the most revocations, because a removed host may still respond.
   */
  public void preferCurrentMember() {
    var most = -1;
    for (var agent : agents.addresses()) {
      try {
        var count = read(agents.post(agent, PATH, LIST, LIST_TIMEOUT)).revocations().size();
        if (count > most) {
          most = count;
          agents.prefer(agent);
        }
      } catch (CliFailure _) {
        // The next request reports it if no agent responds.
      }
    }
  }

  /** Records the certificate of a host that has yet to join. */
  public void admit(X509Certificate certificate) {
    var _ =
        send(leader(), Map.of("action", "admit", "certificates", encoded(List.of(certificate))));
  }

  public void renew(List<X509Certificate> certificates) {
    var answer = send(leader(), Map.of("action", "renew", "certificates", encoded(certificates)));
    var facts = certificates.stream().map(Certificates::facts).toList();
    var names = facts.stream().map(CertificateFacts::commonName).toList();
    conclude(
        "Renewed the certificates of %s until %s."
            .formatted(String.join(", ", names), Instant.ofEpochSecond(facts.getFirst().expires())),
        answer.pending().stream().filter(it -> names.contains(it.value())).toList());
  }

  /** Revokes all certificates of a former member, or the earlier ones of a current member. */
  public void revokeMember(String name) {
    revoke(name, Map.of("action", "revoke", "member", name));
  }

  /**
   * Revokes all certificates of a member's old host.
   *
   * @param successor the new host's certificate, if it has been issued
   */
  public void replaceHost(String name, Optional<X509Certificate> successor) {
    revoke(
        name,
        Map.of(
            "action",
            "replace",
            "member",
            name,
            "certificates",
            encoded(successor.stream().toList())));
  }

  private void revoke(String name, Map<String, ?> request) {
    var answer = send(leader(), request);
    answer.warnings().forEach(it -> err.println("warning: " + it));
    var isMember = answer.current().stream().anyMatch(it -> it.member().value().equals(name));
    conclude(
        "Revoked %s certificates of %s.".formatted(isMember ? "the earlier" : "the", name),
        answer.pending().stream().filter(it -> !it.value().equals(name)).toList());
  }

  /**
   * Revokes all certificates issued to this name so far.
   *
   * @param issued the operator's certificates in the directory with the CA
   * @param isKnown whether a certificate with this name is known to exist
   */
  public void revokeOperator(String name, List<X509Certificate> issued, boolean isKnown) {
    var body = Map.of("action", "revoke", "operator", name, "certificates", encoded(issued));
    var cluster = agents.cluster(); // operators can revoke their own certificates
    var pending = new ArrayList<>(send(leader(), body).pending());
    // With etcd, the agent port may be closed.
    pending.removeIf(node ->
        cluster
            .member(node.value())
            .filter(it ->
                !it.isUnreachable()
                    && !send(Optional.of(AgentClient.addressOf(it)), body).pending().contains(node))
            .isPresent());
    var done =
        isKnown
            ? "Revoked the certificates of operator %s."
            : "Recorded a revocation for the name %s, which matches no known certificate.";
    conclude(done.replace("%s", name), pending, cluster);
  }

  private void conclude(String done, List<NodeId> pending) {
    conclude(done, pending, agents.cluster());
  }

  private void conclude(String done, List<NodeId> pending, ClusterReport cluster) {
    var silent =
        pending.stream()
            .map(NodeId::value)
            .filter(name -> cluster.member(name).filter(it -> !it.isUnreachable()).isPresent())
            .toList();
    if (!silent.isEmpty()) {
      throw new CliFailure(
          "the change was made, but is not confirmed by %s. Run `matriarch doctor`."
              .formatted(String.join(", ", silent)));
    }
    out.println(done);
    pending.forEach(
        it -> out.println("%s is unreachable, and catches up when it returns.".formatted(it)));
  }

  private static List<String> encoded(List<X509Certificate> certificates) {
    return certificates.stream().map(Certificates::encode).toList();
  }

  private Optional<URI> leader() {
    return agents.cluster().leader().map(AgentClient::addressOf);
  }

  private CertificatesResponse send(Optional<URI> agent, Map<String, ?> body) {
    var deadline = System.nanoTime() + SETTLED.toNanos();
    var reply = agents.post(agent, PATH, body);
    while (reply.status() == 409 && System.nanoTime() < deadline) {
      LockSupport.parkNanos(RETRY.toNanos());
      reply = agents.post(agent, PATH, body);
    }
    return read(reply);
  }

  private static CertificatesResponse read(AgentClient.Reply reply) {
    try {
      return switch (reply.status()) {
        case 200 -> PlainJson.COMPLETE.forType(CertificatesResponse.class).readValue(reply.text());
        case 401 ->
            throw new CliFailure(
                "the agent rejected the login. Run the command as root on a member, or specify an"
                    + " operator's configuration with -c.");

        default -> throw new CliFailure(reply.text());
      };
    } catch (JsonProcessingException _) {
      throw new CliFailure(
          "the response is not a list of certificates. Check that the address is that of an"
              + " agent.");
    }
  }
}
