package dev.matriarch.app.tls;

import dev.matriarch.config.pem.AnyHost;
import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.yaml.Problem;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies the REST API of an agent. A certificate passes if the agents would accept it as a
 * member's, at whatever address, or if it is valid for the host by the {@code ctl} section's CA.
 */
public final class AgentServerTrust extends AnyHost {
  private final MemberTrust members;
  private final Predicate<X509Certificate> isRevoked;
  private final Supplier<TrustManager> others;

  private AgentServerTrust(
      MemberTrust members, Predicate<X509Certificate> isRevoked, Supplier<TrustManager> others) {
    super(members);
    this.members = members;
    this.isRevoked = isRevoked;
    this.others = others;
  }

  /**
   * Reads the files of a client on a member's host.
   *
   * @param authorities those of {@code cluster.tls.cafile}
   * @param names {@code cluster.tls.names}
   */
  public static PemContext.Reading context(
      ClientTls client,
      List<X509Certificate> authorities,
      List<String> names,
      Predicate<X509Certificate> isRevoked) {
    if (client.insecure()) {
      return client.read();
    }
    var problems = new ArrayList<Problem>();
    var configured =
        client.authority().flatMap(it -> PemContext.part(it, PemFile::certificates, problems));
    var trust =
        new AgentServerTrust(
            new MemberTrust(PemContext.trust(authorities), names, isRevoked),
            isRevoked,
            () ->
                configured.<TrustManager>map(PemContext::trust).orElseGet(PemContext::trustOfJava));
    return problems.isEmpty()
        ? PemContext.read(client.own(), Optional.empty(), trust)
        : new PemContext.Unusable(problems);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
      throws CertificateException {
    var refusal = members.refusal(List.of(chain));
    if (refusal.isEmpty()) {
      return;
    }
    var isOfCluster =
        Certificates.isSignedBy(chain[chain.length - 1], List.of(getAcceptedIssuers()));
    if (isOfCluster && isRevoked.test(chain[0])) {
      throw new CertificateException(refusal.get());
    }
    try {
      ((X509ExtendedTrustManager) others.get()).checkServerTrusted(chain, exchange, engine);
    } catch (CertificateException e) {
      throw isOfCluster ? new CertificateException(refusal.get(), e) : e;
    }
  }
}
