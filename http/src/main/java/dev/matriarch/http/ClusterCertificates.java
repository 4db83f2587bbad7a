package dev.matriarch.http;

import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;

/** What {@code cluster.tls} provides to the REST API. No method blocks. */
public interface ClusterCertificates {
  /** What a client's certificate proves. */
  sealed interface Holder {}

  /** The certificate is a login. */
  record Operator(String name) implements Holder {}

  /** The certificate is from the cluster's CA, but revoked or otherwise invalid. */
  record Rejected(String why) implements Holder {}

  /** The certificate is a member's or from another CA, and is no login. */
  record Other() implements Holder {}

  /** Serves the member's current certificate, and leaves the client's to {@link #holder}. */
  SSLContext context();

  /** Is asked for each request, so that a revocation also applies to open connections. */
  Holder holder(List<X509Certificate> chain);
}
