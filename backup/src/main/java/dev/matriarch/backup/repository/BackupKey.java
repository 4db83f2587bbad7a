package dev.matriarch.backup.repository;

import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The passphrase of an encrypted repository. It is only in a file on each host, which pgBackRest
 * includes, and ignores until a cipher is configured.
 */
public record BackupKey(String passphrase) {
  /** Its name in a member's folder, and in {@code /etc/matriarch}. */
  public static final String FILE = "backup-key.conf";

  /** Its name among pgBackRest's included files. */
  public static final String LINK = "matriarch-" + FILE;

  /** The fingerprint of a short passphrase would help to guess it. */
  private static final Pattern LINE =
      Pattern.compile("(?m)^repo1-cipher-pass *= *([!-~]{64,})[ \\t]*$");

  private static final Pattern CIPHER = Pattern.compile("(?m)^\\s*repo1?-cipher-(pass|type)\\b");

  public static BackupKey random() {
    var bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return new BackupKey(HexFormat.of().formatHex(bytes));
  }

  public static Optional<BackupKey> parse(String text) {
    return LINE.matcher(text).results().findFirst().map(it -> new BackupKey(it.group(1)));
  }

  /** The key that pgBackRest finds on this host. */
  public static Optional<BackupKey> installed() {
    return Stream.of(LINK, FILE).flatMap(it -> parse(included(it)).stream()).findFirst();
  }

  /** Whether an included file of pgBackRest has the operator's own encryption options. */
  public static boolean isOperators(String name, String text) {
    return name.endsWith(".conf")
        && !Set.of(LINK, FILE).contains(name)
        && CIPHER.matcher(text).find();
  }

  /** Whether this host has such a file. */
  public static boolean hasOperators() {
    return Stream.ofNullable(includePath().toFile().list())
        .flatMap(Stream::of)
        .anyMatch(it -> isOperators(it, included(it)));
  }

  /** The text of all files that pgBackRest includes. */
  static String allIncluded() {
    return Stream.ofNullable(includePath().toFile().list())
        .flatMap(Stream::of)
        .filter(it -> it.endsWith(".conf"))
        .map(BackupKey::included)
        .collect(Collectors.joining("\n"));
  }

  public static Path includePath() {
    var environment = System.getenv();
    return Path.of(
        environment.getOrDefault(
            "PGBACKREST_CONFIG_INCLUDE_PATH",
            environment.getOrDefault("PGBACKREST_CONFIG_PATH", "/etc/pgbackrest") + "/conf.d"));
  }

  private static String included(String name) {
    var file = includePath().resolve(name);
    try {
      return Files.isRegularFile(file)
          ? new String(RootAccess.read(file), StandardCharsets.ISO_8859_1)
          : "";
    } catch (IOException _) {
      return "";
    }
  }

  /** The content of the file. */
  public String text() {
    return """
    # No backup can be restored without this key. Keep a copy apart from the cluster and the repository.
    [global]
    repo1-cipher-pass=%s
    """
        .formatted(passphrase);
  }

  public String fingerprint() {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256")
                  .digest(passphrase.getBytes(StandardCharsets.UTF_8)),
              0,
              8);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Java has no SHA-256", e);
    }
  }

  @Override
  public String toString() {
    return "BackupKey[" + fingerprint() + "]";
  }
}
