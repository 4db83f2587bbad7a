package dev.matriarch.config.section;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Section;
import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Reads a role below {@code postgresql.authentication}. */
final class RoleSection {
  private static final String MODE = "sslmode";
  private static final Set<String> MODES =
      Set.of("disable", "allow", "prefer", "require", "verify-ca", "verify-full");

  private static final List<String> FILES = List.of("sslcert", "sslkey");
  private static final List<String> OTHERS =
      List.of(
          "sslpassword",
          "sslrootcert",
          "sslcrl",
          "sslcrldir",
          "sslnegotiation",
          "gssencmode",
          "channel_binding");

  private RoleSection() {}

  /**
   * Reads the role; empty if it has no user name.
   *
   * @param otherwise the default user name
   */
  static Optional<Credentials> read(Section role, Optional<String> otherwise) {
    var username =
        otherwise.isPresent() && role.value("username").isEmpty()
            ? otherwise
            : role.required("username", "Specify the name of a database role.")
                .flatMap(_ -> role.word("username"));
    var password = PasswordKeys.read(role).filter(text -> !text.isEmpty());
    var tls = new TreeMap<String, String>();
    text(role, MODE)
        .ifPresent(mode -> {
          tls.put(MODE, mode);
          if (!MODES.contains(mode)) {
            role.problem(
                MODE, "Specify disable, allow, prefer, require, verify-ca or verify-full.");
          }
        });
    for (var key : FILES) {
      text(role, key)
          .ifPresent(file -> {
            tls.put(key, file);
            if (!new File(file).canRead()) {
              role.problem(key, "The file does not exist or is not readable by this user.");
            }
          });
    }
    OTHERS.forEach(key -> text(role, key).ifPresent(value -> tls.put(key, value)));
    role.finish(Map.of());
    return username.map(name -> new Credentials(name, password, tls));
  }

  /** Reads a rarely used key that has no row of its own in the manual. */
  private static Optional<String> text(Section role, String key) {
    return role.mentions(key) ? role.textAt(key).filter(it -> !it.isBlank()) : Optional.empty();
  }
}
