package dev.matriarch.app.tls;

import dev.matriarch.actors.certificate.OperatorLogins;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.http.ClusterCertificates;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** The REST API's use of one version of the member's credentials. */
public final class RestCertificates implements ClusterCertificates {
  private final Credentials credentials;
  private final Predicate<X509Certificate> isRevoked;
  private final OperatorLogins logins;
  private final X509TrustManager authorities;
  private final KeyManager[] keys;
  private final SSLContext context;

  public RestCertificates(
      Credentials credentials, Predicate<X509Certificate> isRevoked, OperatorLogins logins) {
    this.logins = logins;
    this.credentials = credentials;
    this.isRevoked = isRevoked;
    authorities = PemContext.trust(credentials.authorities());
    keys = PemContext.keys(credentials.key(), credentials.chain());
    context = context(checkedLater());
  }

  @Override
  public SSLContext context() {
    return context;
  }

  /** Serves the member's certificate, and checks clients with {@code clients}. */
  public SSLContext context(TrustManager clients) {
    return PemContext.of(keys, clients);
  }

  /**
   * Lets the handshake prove only that a client has the key of its certificate. {@link #holder}
   * verifies the certificate, so that a refusal has a readable reason and an audit entry.
   */
  public X509TrustManager checkedLater() {
    return new X509TrustManager() {
      @Override
      public void checkClientTrusted(X509Certificate[] chain, String exchange) {}

      @Override
      public void checkServerTrusted(X509Certificate[] chain, String exchange)
          throws CertificateException {
        authorities.checkServerTrusted(chain, exchange);
      }

      @Override
      public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
      }
    };
  }

  @Override
  public ClusterCertificates.Holder holder(List<X509Certificate> chain) {
    var own = chain.getFirst();
    var operator = Certificates.operator(own);
    var whose =
        "the certificate of "
            + operator.map("operator "::concat).orElse(own.getSubjectX500Principal().getName());
    try {
      authorities.checkClientTrusted(
          chain.toArray(X509Certificate[]::new), own.getPublicKey().getAlgorithm());
    } catch (CertificateException _) {
      return operator.isPresent() && Certificates.isSignedBy(own, credentials.authorities())
          ? new ClusterCertificates.Rejected(
              "%s is not valid; it was issued for %s to %s. Issue a new one."
                  .formatted(whose, own.getNotBefore().toInstant(), own.getNotAfter().toInstant()))
          : new ClusterCertificates.Other();
    }
    if (isRevoked.test(own)) {
      return new ClusterCertificates.Rejected(whose + " is revoked");
    }
    if (operator.isEmpty()) {
      return new ClusterCertificates.Other();
    }
    // With names, the CA also signs for others, whose operators are not this cluster's.
    if (!credentials.names().isEmpty() && !credentials.names().contains(operator.get())) {
      return new ClusterCertificates.Rejected(
          whose + " is not accepted. Add that name to cluster.tls.names.");
    }
    logins.record(Certificates.facts(own));
    return new ClusterCertificates.Operator(operator.get());
  }
}
