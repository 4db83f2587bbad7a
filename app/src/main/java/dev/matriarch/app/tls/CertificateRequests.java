package dev.matriarch.app.tls;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.http.control.CertificateField;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.certificate.RevocationPolicy;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.status.NodeView;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Carries out {@code POST /certificates}. */
public record CertificateRequests(
    Optional<AgentTls> tls, Supplier<AgentSettings> settings, Supplier<Optional<NodeView>> views) {
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Nothing was changed. Status 409 may pass within seconds. */
  private static final class Refusal extends Exception {
    private static final long serialVersionUID = 1;
    private final int status;

    Refusal(int status, String text) {
      super(text);
      this.status = status;
    }
  }

  /** Returns at once. A change is answered when all reachable members have confirmed it. */
  public CompletionStage<Answer> answer(JsonNode body) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            var json = PlainJson.MAPPER.valueToTree(carryOut(body)).toString();
            return new Answer(200, Optional.of(new Answer.Content(Answer.Form.JSON, json)));
          } catch (Refusal e) {
            return Answer.text(e.status, String.valueOf(e.getMessage()));
          }
        },
        BackgroundTask.executor("certificates"));
  }

  private CertificatesResponse carryOut(JsonNode body) throws Refusal {
    var known = known();
    var given = certificates(CertificateField.CERTIFICATES.in(body));
    var warnings = new ArrayList<String>();
    var change =
        switch (CertificateField.ACTION.in(body).asText()) {
          case "list" -> CertificateLedger.EMPTY;
          case "admit" -> held(given, false, known);
          case "renew" -> held(given, true, known);
          case "replace" ->
              replaceHost(
                  new NodeId(name(CertificateField.MEMBER.in(body))), given, known, warnings);
          case "revoke" -> {
            if (CertificateField.OPERATOR.isIn(body) == CertificateField.MEMBER.isIn(body)) {
              throw new Refusal(400, "the request must have either the field member or operator");
            }
            yield CertificateField.OPERATOR.isIn(body)
                ? revokeOperator(name(CertificateField.OPERATOR.in(body)), given)
                : revokeMember(new NodeId(name(CertificateField.MEMBER.in(body))), known, warnings);
          }
          default ->
              throw new Refusal(
                  400, "the field action must be list, admit, renew, replace or revoke");
        };
    known.store().merge(change);
    var pending = change.equals(CertificateLedger.EMPTY) ? List.<NodeId>of() : spread(change);
    var virtualIps =
        settings.get().virtualIps().isEmpty()
            ? known.view().settings().routing().virtualIps()
            : settings.get().virtualIps();
    return new CertificatesResponse(
        known().current(),
        known.store().get().revocations(),
        virtualIps,
        pending,
        warnings,
        known.store().operators().all());
  }

  private MemberCertificates known() throws Refusal {
    return new MemberCertificates(
        tls.orElseThrow(() ->
                new Refusal(
                    404, "the cluster has no certificates, because cluster.tls is not set."))
            .store(),
        views.get().orElseThrow(() -> new Refusal(409, OperatorAnswer.agentIsStarting().text())));
  }

  private static CertificateLedger revokeOperator(String name, List<X509Certificate> given) {
    var keys =
        given.stream()
            .filter(it -> Certificates.operator(it).equals(Optional.of(name)))
            .map(it -> Certificates.facts(it).key())
            .collect(Collectors.toSet());
    return CertificateLedger.revoking(
        Set.of(Revocation.ofOperator(name, keys, Instant.now().getEpochSecond())));
  }

  private CertificateLedger revokeMember(
      NodeId member, MemberCertificates known, List<String> warnings) throws Refusal {
    requireLeader(known);
    return revoking(member, known.policyToRevoke(member).revoke(member), warnings);
  }

  private CertificateLedger replaceHost(
      NodeId member, List<X509Certificate> given, MemberCertificates known, List<String> warnings)
      throws Refusal {
    var admitted = held(given, false, known);
    var successor = admitted.heldBy(member).stream().map(HeldCertificate::facts).findFirst();
    return admitted.merge(
        revoking(member, known.policyToRevoke(member).replace(member, successor), warnings));
  }

  private static CertificateLedger revoking(
      NodeId member, RevocationPolicy.Decision decision, List<String> warnings) throws Refusal {
    return switch (decision) {
      case RevocationPolicy.Refuse(var answer) ->
          throw new Refusal(
              answer.result() == OperatorAnswer.Result.BUSY ? 409 : 412, answer.text());
      case RevocationPolicy.Revoke(var revocation, var sharedWith) -> {
        sharedWith.forEach(it ->
            warnings.add(
                "a key of %1$s stays valid, because %2$s uses it too. Give %2$s its own certificate, then run `matriarch certificate revoke --member %1$s`."
                    .formatted(member, it)));
        if (revocation.keys().isEmpty()) {
          warnings.add(
              "the cluster had no record of a valid certificate of %1$s, so this revokes those with the common name %1$s. If your CA uses other names, also run `matriarch certificate revoke --member COMMON_NAME`."
                  .formatted(member));
        }
        yield CertificateLedger.revoking(Set.of(revocation));
      }
    };
  }

  /** Only the leader is sure to know who the members are. */
  private void requireLeader(MemberCertificates known) throws Refusal {
    if (!known.view().holdsLease()) {
      throw new Refusal(
          412, "%s is not the leader. Check `matriarch list`.".formatted(settings.get().name()));
    }
  }

  /** Checks certificates for the members. */
  private CertificateLedger held(
      List<X509Certificate> given, boolean isRenewal, MemberCertificates known) throws Refusal {
    requireLeader(known);
    var own = tls.orElseThrow();
    // A new host is not in cluster.tls.names yet.
    var trust =
        new MemberTrust(PemContext.trust(own.credentials().authorities()), List.of(), _ -> false);
    var all = new ArrayList<HeldCertificate>();
    for (var certificate : given) {
      var facts = Certificates.facts(certificate);
      var member = new NodeId(name(TextNode.valueOf(facts.commonName())));
      var refusal = trust.refusal(List.of(certificate));
      if (refusal.isPresent()) {
        throw new Refusal(
            facts.issued() >= Instant.now().getEpochSecond() ? 409 : 412,
            "the members would reject the new certificate of %s: %s."
                .formatted(member, refusal.get()));
      }
      var held = new HeldCertificate(member, facts, isRenewal, Certificates.encode(certificate));
      if (!known
          .store()
          .get()
          .merge(CertificateLedger.holding(List.of(held)))
          .held()
          .contains(held)) {
        throw new Refusal(
            412,
            "the new certificate of %s is %s. Check the clocks, and repeat the command."
                .formatted(
                    member,
                    own.isRevoked(certificate)
                        ? "covered by a revocation"
                        : "no newer than the current one"));
      }
      all.add(held);
    }
    return CertificateLedger.holding(all);
  }

  /** Returns the members that have not confirmed the change. */
  private List<NodeId> spread(CertificateLedger change) throws Refusal {
    var deadline = HostClock.now().plus(CONFIRM_TIMEOUT);
    while (true) {
      var known = known();
      known.store().settle();
      var lacking = known.lacking(change);
      var awaited = lacking.stream().filter(it -> known.view().statusIfReachable(it).isPresent());
      if (awaited.findAny().isEmpty() || HostClock.now().compareTo(deadline) > 0) {
        return lacking;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private static String name(JsonNode value) throws Refusal {
    if (!value.isTextual()
        || value.asText().isBlank()
        || !value.asText().matches("\\P{Cc}{1,253}")) {
      throw new Refusal(400, "a name must be one line of 1 to 253 characters");
    }
    return value.asText();
  }

  private static List<X509Certificate> certificates(JsonNode texts) throws Refusal {
    var wrong =
        new Refusal(400, "the field certificates must be a list of certificates in PEM format");
    if (!texts.isArray() && !texts.isMissingNode()) {
      throw wrong;
    }
    try {
      return texts.valueStream().map(it -> Certificates.decode(it.asText())).toList();
    } catch (IllegalArgumentException _) {
      throw wrong;
    }
  }
}
