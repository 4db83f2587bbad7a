package dev.matriarch.config.pem;

import dev.matriarch.config.yaml.Section;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The TLS settings with which the commands and other members call an agent's REST API.
 *
 * @param own the client certificate; absent: none is presented
 * @param authority the CA certificates; absent: Java's default trust store
 * @param insecure the server's certificate is not verified
 */
public record ClientTls(
    Optional<PemContext.Own> own, Optional<PemContext.Named> authority, boolean insecure) {
  public static final ClientTls DEFAULT = new ClientTls(Optional.empty(), Optional.empty(), false);

  /** From {@code ctl}; as in Patroni, {@code restapi.cafile} stands in for {@code ctl.cacert}. */
  public static ClientTls of(Section root) {
    var own =
        file(root, "ctl.certfile")
            .map(it ->
                new PemContext.Own(
                    it, file(root, "ctl.keyfile").orElse(it), text(root, "ctl.keyfile_password")));
    return new ClientTls(
        own,
        file(root, "ctl.cacert").or(() -> file(root, "restapi.cafile")),
        text(root, "ctl.insecure").filter(it -> it.matches("(?i)true|on|yes|1")).isPresent());
  }

  public ClientTls withoutVerification() {
    return new ClientTls(own, authority, true);
  }

  /** Reads the files. */
  public PemContext.Reading read() {
    return insecure
        ? PemContext.read(own, Optional.empty(), new AnyCertificate())
        : PemContext.read(own, authority, PemContext.trustOfJava());
  }

  private static Optional<PemContext.Named> file(Section root, String key) {
    return text(root, key)
        .filter(it -> it.indexOf('\0') < 0) // not a path
        .map(it -> new PemContext.Named(key, Path.of(it)));
  }

  private static Optional<String> text(Section root, String key) {
    return root.textAt(key).filter(it -> !it.isEmpty());
  }
}
