package dev.matriarch.app.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import javax.net.ssl.X509TrustManager;
import org.slf4j.LoggerFactory;

/**
 * Accepts a certificate that a trusted CA has signed for both client and server use, and that has
 * one of the configured names, if there are any. There is no host name verification, because
 * members are often configured by address but certified by name.
 */
final class MemberTrust implements X509TrustManager {

  /** In TLS 1.3 the key exchange is independent of the certificate. */
  private static final String ANY_EXCHANGE = "UNKNOWN";

  /** Limits repeated warnings: a rejected agent retries several times a second. */
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private static final int LOGGED_MAX = 20;

  private final X509TrustManager authorities;
  private final List<String> names;
  private final Predicate<X509Certificate> isRevoked;

  @GuardedBy("this")
  private final Set<String> logged = new HashSet<>();

  @GuardedBy("this")
  private Instant loggedSince = Instant.EPOCH;

  /**
   * @param names a certificate must have one of them; empty to accept any name
   */
  MemberTrust(
      X509TrustManager authorities, List<String> names, Predicate<X509Certificate> isRevoked) {
    this.isRevoked = isRevoked;
    this.authorities = authorities;
    this.names = names;
  }

  /** Why a member with such a certificate is refused; empty if it is not. */
  Optional<String> refusal(List<X509Certificate> certificates) {
    var chain = certificates.toArray(X509Certificate[]::new);
    try {
      authorities.checkServerTrusted(chain, ANY_EXCHANGE);
      authorities.checkClientTrusted(chain, ANY_EXCHANGE);
      checkHolder(chain[0]);
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(reason(chain[0], e));
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    check(chain, () -> authorities.checkClientTrusted(chain, exchange));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    check(chain, () -> authorities.checkServerTrusted(chain, exchange));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.getAcceptedIssuers();
  }

  private interface Check {
    void run() throws CertificateException;
  }

  private void check(X509Certificate[] chain, Check byAuthorities) throws CertificateException {
    try {
      byAuthorities.run();
      checkHolder(chain[0]);
    } catch (CertificateException e) {
      var text =
          "rejected the TLS certificate of %s presented by another agent: %s"
              .formatted(chain[0].getSubjectX500Principal(), reason(chain[0], e));
      if (shouldLog(text)) {
        // A static logger would make every command set up logging.
        LoggerFactory.getLogger(MemberTrust.class).warn("{}", text);
      }
      throw e;
    }
  }

  private synchronized boolean shouldLog(String text) {
    var now = Instant.now();
    if (loggedSince.plus(LOG_INTERVAL).isBefore(now)) {
      loggedSince = now;
      logged.clear();
    }
    return logged.size() < LOGGED_MAX && logged.add(text);
  }

  private void checkHolder(X509Certificate shown) throws CertificateException {
    if (Certificates.operator(shown).isPresent()) {
      throw new CertificateException(
          "it is an operator's certificate, which is valid only for the REST API");
    }
    if (isRevoked.test(shown)) {
      throw new CertificateException(
          "the certificate is revoked; stop that agent, or give it a new key and certificate");
    }
    var found = SubjectNames.of(shown);
    if (!names.isEmpty() && names.stream().noneMatch(it -> SubjectNames.match(it, found))) {
      throw new CertificateException(
          "none of the certificate's names is in cluster.tls.names: " + String.join(", ", found));
    }
  }

  private static String reason(X509Certificate shown, CertificateException e) {
    try {
      shown.checkValidity();
    } catch (CertificateExpiredException _) {
      return "the certificate expired at %s; renew it".formatted(shown.getNotAfter().toInstant());
    } catch (CertificateNotYetValidException _) {
      return "the certificate is not valid before %s; check the system clock"
          .formatted(shown.getNotBefore().toInstant());
    }
    var text = Optional.ofNullable(e.getMessage()).orElseGet(e::toString);
    if (text.contains("unable to find valid certification path")) {
      return "the certificate is not signed by a CA in cafile; if an intermediate CA signed it, add"
          + " that CA's certificate to the member's certfile";
    }
    return text.toLowerCase(Locale.ROOT).contains("extended key usage")
        ? "the certificate's extended key usage must include both serverAuth and clientAuth"
        : text;
  }
}
