package dev.matriarch.config.pem;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** Decrypts a private key: PKCS#8 (RFC 8018), or OpenSSL's traditional format. */
final class KeyDecryption {
  private static final Pattern HEADER = Pattern.compile("DEK-Info: *([\\w-]+),(\\p{XDigit}+)");

  // Object identifiers are given as their DER content.
  private static final String PBES2 = "2a864886f70d01050d";
  private static final String PBKDF2 = "2a864886f70d01050c";
  private static final Map<String, String> DIGESTS =
      Map.of(
          "2a864886f70d0207",
          "SHA1",
          "2a864886f70d0208",
          "SHA224",
          "2a864886f70d0209",
          "SHA256",
          "2a864886f70d020a",
          "SHA384",
          "2a864886f70d020b",
          "SHA512");
  private static final List<Scheme> SCHEMES =
      List.of(
          new Scheme("AES-128-CBC", "608648016503040102", "AES", 16),
          new Scheme("AES-192-CBC", "608648016503040116", "AES", 24),
          new Scheme("AES-256-CBC", "60864801650304012a", "AES", 32),
          new Scheme("DES-EDE3-CBC", "2a864886f70d0307", "DESede", 24));

  private record Scheme(String name, String identifier, String algorithm, int keyBytes) {
    static Scheme of(String written) throws NoSuchAlgorithmException {
      return SCHEMES.stream()
          .filter(it -> it.name.equals(written) || it.identifier.equals(written))
          .findFirst()
          .orElseThrow(NoSuchAlgorithmException::new);
    }

    byte[] decrypt(byte[] key, byte[] iv, byte[] encrypted) throws GeneralSecurityException {
      var cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
      cipher.init(
          Cipher.DECRYPT_MODE,
          new SecretKeySpec(key, 0, keyBytes, algorithm),
          new IvParameterSpec(iv));
      return cipher.doFinal(encrypted);
    }
  }

  private KeyDecryption() {}

  /** Decrypts the text of a PEM block that has a {@code DEK-Info} header. */
  static byte[] traditional(String text, String password) throws GeneralSecurityException {
    var header =
        HEADER.matcher(text).results().findFirst().orElseThrow(NoSuchAlgorithmException::new);
    var iv = HexFormat.of().parseHex(header.group(2));
    var key = ByteBuffer.allocate(32);
    var md5 = MessageDigest.getInstance("MD5");
    while (key.hasRemaining()) {
      md5.update(password.getBytes(StandardCharsets.UTF_8));
      var part = md5.digest(Arrays.copyOf(iv, 8));
      key.put(part);
      md5.update(part);
    }
    return Scheme.of(header.group(1))
        .decrypt(key.array(), iv, Base64.getMimeDecoder().decode(text.substring(header.end())));
  }

  /** Java's own PBES2 lacks Triple DES, which {@code openssl req} uses before version 3.5. */
  static byte[] pkcs8(byte[] encrypted, String password)
      throws GeneralSecurityException, IOException {
    var parts = Der.items(encrypted);
    if (!identifier(parts.getFirst()).equals(PBES2)) {
      var info = new EncryptedPrivateKeyInfo(encrypted);
      return info.getKeySpec(
              SecretKeyFactory.getInstance(info.getAlgName())
                  .generateSecret(new PBEKeySpec(password.toCharArray())))
          .getEncoded();
    }
    var steps = Der.items(parameters(parts.getFirst()));
    if (!identifier(steps.getFirst()).equals(PBKDF2)) {
      throw new NoSuchAlgorithmException();
    }
    var scheme = Scheme.of(identifier(steps.getLast()));
    var derivation = Der.items(parameters(steps.getFirst()));
    var digest =
        Der.isSequence(derivation.getLast())
            ? DIGESTS.getOrDefault(identifier(derivation.getLast()), "")
            : "SHA1";
    var rounds = new BigInteger(Der.content(derivation.get(1))).intValueExact();
    var key =
        SecretKeyFactory.getInstance("PBKDF2WithHmac" + digest)
            .generateSecret(
                new PBEKeySpec(
                    password.toCharArray(),
                    Der.content(derivation.getFirst()),
                    rounds,
                    scheme.keyBytes * Byte.SIZE));
    return scheme.decrypt(
        key.getEncoded(), Der.content(parameters(steps.getLast())), Der.content(parts.getLast()));
  }

  private static String identifier(byte[] algorithm) {
    return HexFormat.of().formatHex(Der.content(Der.items(algorithm).getFirst()));
  }

  private static byte[] parameters(byte[] algorithm) {
    return Der.items(algorithm).getLast();
  }
}
