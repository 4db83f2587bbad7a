package dev.matriarch.config.pem;

import dev.matriarch.config.file.RootAccess;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Certificates and a private key, in the forms that openssl writes. */
public record PemFile(List<Block> blocks) {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

  private static final String REWRITE = "Convert it with `openssl pkey -in FILE -out NEW`.";

  private static final String OTHER_KEY =
      "The private key does not match the certificate in certfile. `openssl pkey -pubout -in"
          + " KEYFILE` and `openssl x509 -noout -pubkey -in CERTFILE` must print the same public"
          + " key.";

  /**
   * One PEM block.
   *
   * @param kind its label, such as {@code CERTIFICATE}
   * @param text the content between the BEGIN and END lines
   */
  public record Block(String kind, String text) {
    byte[] bytes() {
      return Base64.getMimeDecoder().decode(text);
    }
  }

  /** The file is unreadable or invalid. */
  public static final class Unusable extends Exception {
    private static final long serialVersionUID = 1;

    /** The explanation for the operator. */
    final String sentence;

    Unusable(String sentence) {
      super(sentence);
      this.sentence = sentence;
    }
  }

  public static PemFile read(Path file) throws Unusable {
    try {
      // Latin-1 accepts any bytes outside the blocks.
      var text = new String(RootAccess.read(file), StandardCharsets.ISO_8859_1);
      var bytes = text.getBytes(StandardCharsets.ISO_8859_1);
      if (Der.isSequence(bytes) && !text.contains("-----BEGIN")) {
        // As in libpq, only a key may be in DER format.
        return new PemFile(
            List.of(new Block("PRIVATE KEY", Base64.getEncoder().encodeToString(bytes))));
      }
      return new PemFile(
          BLOCK.matcher(text).results().map(it -> new Block(it.group(1), it.group(2))).toList());
    } catch (IOException e) {
      throw new Unusable(
          "Could not read the file (%s). Check that the agent's user can read it.".formatted(e));
    }
  }

  /** In the order of the file; at least one. */
  public List<X509Certificate> certificates() throws Unusable {
    var found = new ArrayList<X509Certificate>();
    try {
      var factory = CertificateFactory.getInstance("X.509");
      for (var block : blocks) {
        if (block.kind().equals("CERTIFICATE")
            && factory.generateCertificate(new ByteArrayInputStream(block.bytes()))
                instanceof X509Certificate it) {
          found.add(it);
        }
      }
    } catch (CertificateException | IllegalArgumentException e) {
      throw new Unusable(
          "Certificate number %d in the file is corrupt. Replace the file."
              .formatted(found.size() + 1));
    }
    if (found.isEmpty()) {
      throw new Unusable(
          "The file contains no PEM certificate ('-----BEGIN CERTIFICATE-----'). Convert a DER"
              + " file with `openssl x509 -inform der -in FILE -out NEW`.");
    }
    return List.copyOf(found);
  }

  /**
   * Reads the private key.
   *
   * @param certified the certificate's public key; it supplies the algorithm, which formats older
   *     than PKCS#8 omit
   * @param password the passphrase, if the key is encrypted
   */
  public PrivateKey keyOf(PublicKey certified, Optional<String> password) throws Unusable {
    var block =
        blocks.stream()
            .filter(it -> it.kind().endsWith("PRIVATE KEY"))
            .findFirst()
            .orElseThrow(
                () -> new Unusable("The file contains no private key in PEM format. " + REWRITE));
    if (!block.kind().matches("(ENCRYPTED |EC |RSA )?PRIVATE KEY")) {
      throw new Unusable("The key format %s is not supported. %s".formatted(block.kind(), REWRITE));
    }
    try {
      var plain = decrypted(block, password);
      // Only PKCS#8 has an algorithm identifier after the version.
      var pkcs8 = Der.isSequence(Der.items(plain).get(1)) ? plain : Der.pkcs8(certified, plain);
      var key =
          KeyFactory.getInstance(certified.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      if (belongsTo(certified, key)) {
        return key;
      }
    } catch (GeneralSecurityException | RuntimeException e) {
      // The key uses another algorithm, or is corrupt.
    }
    throw new Unusable(OTHER_KEY);
  }

  private static byte[] decrypted(Block block, Optional<String> password) throws Unusable {
    var isTraditional = block.text().contains(",ENCRYPTED");
    if (!isTraditional && !block.kind().startsWith("ENCRYPTED")) {
      return block.bytes();
    }
    if (password.isEmpty()) {
      throw new Unusable(
          "The private key is protected by a passphrase, and the agent cannot prompt for one. "
              + REWRITE);
    }
    try {
      var plain =
          isTraditional
              ? KeyDecryption.traditional(block.text(), password.get())
              : KeyDecryption.pkcs8(block.bytes(), password.get());
      // A wrong passphrase can yield valid padding.
      var _ = Der.items(plain).get(1);
      return plain;
    } catch (NoSuchAlgorithmException e) {
      throw new Unusable(
          "The encryption of the private key is not supported. Convert it with `openssl pkey"
              + " -aes256 -in FILE -out NEW`.");
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw new Unusable(
          "Could not decrypt the private key: the passphrase is wrong, or the key is corrupt. "
              + REWRITE);
    }
  }

  private static boolean belongsTo(PublicKey certified, PrivateKey key)
      throws GeneralSecurityException {
    if (key instanceof RSAKey own && certified instanceof RSAKey other) {
      return own.getModulus().equals(other.getModulus());
    }
    var signature =
        Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "EdDSA");
    signature.initSign(key);
    var signed = signature.sign();
    signature.initVerify(certified);
    return signature.verify(signed);
  }
}
