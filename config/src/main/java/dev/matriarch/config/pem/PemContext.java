package dev.matriarch.config.pem;

import dev.matriarch.config.yaml.Problem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Builds TLS contexts from PEM files, for the REST API and its clients. */
public final class PemContext {
  /** The key stores exist only in memory, and need no password. */
  private static final char[] NO_PASSWORD = {};

  private PemContext() {}

  /** A file, and its configuration key for error messages. */
  public record Named(String key, Path file) {}

  /**
   * The certificate to present, with its private key.
   *
   * @param password the key's passphrase, if any
   */
  public record Own(Named certificate, Named key, Optional<String> password) {
    @Override
    public String toString() {
      return "Own[certificate=%s, key=%s]".formatted(certificate, key);
    }
  }

  /** The result of reading the files. */
  public sealed interface Reading {}

  public record Usable(SSLContext context) implements Reading {}

  public record Unusable(List<Problem> problems) implements Reading {}

  /**
   * Reads the files.
   *
   * @param own absent to present no certificate
   * @param authorities the trusted CAs; if absent, {@code otherwise} verifies the peer
   */
  public static Reading read(
      Optional<Own> own, Optional<Named> authorities, TrustManager... otherwise) {
    var problems = new ArrayList<Problem>();
    var trusted = authorities.flatMap(it -> part(it, PemFile::certificates, problems));
    var chain = own.flatMap(it -> part(it.certificate(), PemFile::certificates, problems));
    var key =
        chain.flatMap(certificates ->
            part(
                own.orElseThrow().key(),
                file ->
                    file.keyOf(
                        certificates.getFirst().getPublicKey(), own.orElseThrow().password()),
                problems));
    if (!problems.isEmpty()) {
      return new Unusable(List.copyOf(problems));
    }
    return new Usable(
        of(
            key.map(it -> keys(it, chain.orElseThrow())).orElseGet(() -> new KeyManager[0]),
            trusted.map(it -> new TrustManager[] {trust(it)}).orElse(otherwise)));
  }

  /** Extracts certificates or a key from a PEM file. */
  public interface Part<T> {
    T of(PemFile file) throws PemFile.Unusable;
  }

  public static <T> Optional<T> part(Named from, Part<T> part, List<Problem> problems) {
    try {
      return Optional.of(part.of(PemFile.read(from.file())));
    } catch (PemFile.Unusable e) {
      problems.add(new Problem(from.key(), from.file().toString(), e.sentence, 0));
      return Optional.empty();
    }
  }

  public static SSLContext of(KeyManager[] keys, TrustManager... trust) {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not initialize TLS", e);
    }
  }

  public static KeyManager[] keys(PrivateKey key, List<X509Certificate> chain) {
    try {
      var store = emptyStore();
      store.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
      var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, NO_PASSWORD);
      return factory.getKeyManagers();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not initialize TLS", e);
    }
  }

  /** Trusts the CAs in Java's default trust store. */
  public static X509TrustManager trustOfJava() {
    try {
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init((KeyStore) null);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not load Java's default CA certificates", e);
    }
  }

  /** Trusts certificates signed by one of these CAs. */
  public static X509TrustManager trust(List<X509Certificate> authorities) {
    try {
      var store = emptyStore();
      for (var authority : authorities) {
        store.setCertificateEntry("authority " + store.size(), authority);
      }
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not initialize certificate verification", e);
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException {
    try {
      // PKCS12 would spend 20,000 rounds of hashing on the empty password.
      var store = KeyStore.getInstance("JKS");
      store.load(null, NO_PASSWORD);
      return store;
    } catch (IOException e) {
      throw new IllegalStateException("could not create an empty key store", e);
    }
  }
}
