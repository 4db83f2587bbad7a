package dev.matriarch.postgres.connection;

import dev.matriarch.config.pem.PemFile;
import java.net.Socket;
import java.nio.file.Files;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Presents {@code sslcert} as libpq does: whichever CAs the server names. */
public final class ClientCertificate extends X509ExtendedKeyManager {
  private static final String ALIAS = "sslcert";

  private final List<X509Certificate> chain;
  private final PrivateKey key;
  private boolean presented;

  private ClientCertificate(List<X509Certificate> chain, PrivateKey key) {
    this.chain = chain;
    this.key = key;
  }

  /**
   * Reads the files; empty if there is no certificate.
   *
   * @throws CertificateException naming the file that cannot be used
   */
  public static Optional<ClientCertificate> of(TlsOptions options) throws CertificateException {
    var file = options.file("sslcert", "postgresql.crt");
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      var chain = PemFile.read(file).certificates();
      file = options.file("sslkey", "postgresql.key");
      var key =
          PemFile.read(file).keyOf(chain.getFirst().getPublicKey(), options.get("sslpassword"));
      return Optional.of(new ClientCertificate(chain, key));
    } catch (PemFile.Unusable e) {
      throw new CertificateException("could not use %s: %s".formatted(file, e.getMessage()), e);
    }
  }

  /** The key in PEM format, without a passphrase. */
  public String plainKey() {
    return "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
        .formatted(Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(key.getEncoded()));
  }

  boolean wasPresented() {
    return presented;
  }

  @Override
  public @Nullable String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
    var fits = List.of(types).contains(key.getAlgorithm());
    presented |= fits;
    return fits ? ALIAS : null;
  }

  @Override
  public String[] getClientAliases(String type, Principal[] issuers) {
    return new String[] {ALIAS};
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return chain.toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return key;
  }

  @Override
  public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
    return null;
  }

  @Override
  public String[] getServerAliases(String type, Principal[] issuers) {
    return new String[0];
  }
}
