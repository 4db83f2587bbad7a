package dev.matriarch.postgres.connection;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.pem.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Verifies a server by libpq's rules: against {@code sslrootcert} in every mode if that file
 * exists, against the revocation lists, and with {@code verify-full} by name.
 */
record ServerTrust(TlsOptions options, String host) implements X509TrustManager {
  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    var file = options.trustsSystem() ? systemBundle() : options.file("sslrootcert", "root.crt");
    if (!Files.exists(file) && !options.mode().startsWith("verify")) {
      return;
    }
    try {
      authorities(PemFile.read(file).certificates()).checkServerTrusted(chain, exchange);
    } catch (PemFile.Unusable | GeneralSecurityException | IOException e) {
      throw new CertificateException(
          "could not verify the server's certificate with %s: %s"
              .formatted(
                  file, String.valueOf(e.getMessage()).replaceFirst("^PKIX.*Exception: ", "")),
          e);
    }
    var name = new ServerName(host);
    if (options.mode().equals("verify-full") && !name.isIn(chain[0])) {
      throw new CertificateException(
          "the server's certificate is for %s, not for %s"
              .formatted(String.join(", ", name.names(chain[0])), host));
    }
  }

  private static Path systemBundle() {
    var debian = Path.of("/etc/ssl/certs/ca-certificates.crt");
    return Optional.ofNullable(System.getenv("SSL_CERT_FILE"))
        .map(Path::of)
        .orElseGet(
            () -> Files.exists(debian) ? debian : Path.of("/etc/pki/tls/certs/ca-bundle.crt"));
  }

  /** Unlike Java, OpenSSL trusts an intermediate CA only together with its root. */
  private X509TrustManager authorities(List<X509Certificate> certificates)
      throws GeneralSecurityException, IOException {
    var roots =
        certificates.stream()
            .filter(it -> it.getSubjectX500Principal().equals(it.getIssuerX500Principal()))
            .map(it -> new TrustAnchor(it, null))
            .collect(Collectors.toSet());
    if (roots.isEmpty()) {
      throw new CertificateException("the file has no root certificate");
    }
    var known = new ArrayList<Object>(certificates);
    var lists = revocationLists();
    for (var list : lists) {
      try (var input = RootAccess.open(list)) {
        known.addAll(CertificateFactory.getInstance("X.509").generateCRLs(input));
      }
    }
    var parameters = new PKIXBuilderParameters(roots, new X509CertSelector());
    parameters.addCertStore(
        CertStore.getInstance("Collection", new CollectionCertStoreParameters(known)));
    parameters.setRevocationEnabled(!lists.isEmpty() || options.get("sslcrldir").isPresent());
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(new CertPathTrustManagerParameters(parameters));
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  /**
   * libpq ignores a missing file, and finds in a directory only what {@code openssl rehash} has
   * linked.
   */
  private List<Path> revocationLists() throws IOException {
    var lists = new ArrayList<Path>();
    var directory = options.get("sslcrldir").map(Path::of);
    var file = options.file("sslcrl", "root.crl");
    if (Files.exists(file) && (directory.isEmpty() || options.get("sslcrl").isPresent())) {
      lists.add(file);
    }
    if (directory.isPresent()) {
      try (var hashed = Files.newDirectoryStream(directory.get(), "????????.r[0-9]*")) {
        hashed.forEach(lists::add);
      }
    }
    return lists;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    throw new CertificateException("only servers are verified");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
