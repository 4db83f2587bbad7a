package dev.matriarch.postgres.connection;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** libpq's TLS options, with its defaults (PostgreSQL documentation, "SSL Support"). */
public record TlsOptions(Map<String, String> values) {
  private static final Map<String, String> CHOICES =
      Map.of(
          "sslmode", "disable|allow|prefer|require|verify-ca|verify-full",
          "channel_binding", "disable|prefer|require",
          "gssencmode", "disable|prefer|require",
          "sslnegotiation", "postgres|direct");

  /** What the agent's sessions cannot do as libpq would; empty if there is nothing. */
  public Optional<String> unsupported() {
    return get("gssencmode")
        .filter("require"::equals)
        .map(_ ->
            "gssencmode=require applies to replication and pg_rewind, but the agent's own sessions"
                + " cannot use GSSAPI");
  }

  Optional<String> get(String keyword) {
    return Optional.ofNullable(values.get(keyword));
  }

  String mode() {
    return get("sslmode").orElse(trustsSystem() ? "verify-full" : "prefer");
  }

  boolean trustsSystem() {
    return "system".equals(values.get("sslrootcert"));
  }

  boolean requiresTls() {
    return !Set.of("disable", "allow", "prefer").contains(mode());
  }

  Path file(String keyword, String defaultName) {
    return get(keyword)
        .map(Path::of)
        .orElseGet(() -> Path.of(System.getProperty("user.home"), ".postgresql", defaultName));
  }

  /** Why libpq would reject the options. */
  Optional<String> mistake() {
    if (!requiresTls() && "direct".equals(values.get("sslnegotiation"))) {
      return Optional.of("sslnegotiation=direct needs sslmode=require or higher");
    }
    if (trustsSystem() && !mode().equals("verify-full")) {
      return Optional.of("sslrootcert=system needs sslmode=verify-full");
    }
    return CHOICES.entrySet().stream()
        .filter(it -> get(it.getKey()).filter(value -> !value.matches(it.getValue())).isPresent())
        .findFirst()
        .map(it -> "%s must be one of %s".formatted(it.getKey(), it.getValue().replace("|", ", ")));
  }

  /** Without {@code sslpassword}. */
  @Override
  public String toString() {
    return "TlsOptions" + values.keySet();
  }
}
