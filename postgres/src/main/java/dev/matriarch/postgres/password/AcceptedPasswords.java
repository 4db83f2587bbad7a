package dev.matriarch.postgres.password;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.model.Endpoint;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.PGProperty;

/**
 * Finds and remembers the password that each server accepts. A role has only one, and a change
 * reaches each standby with the WAL, so servers differ for as long as one of them lags.
 */
public final class AcceptedPasswords {
  public static final String WRONG_PASSWORD = "28P01";

  private record Key(Endpoint server, Credentials role) {
    /** The TLS options depend on the dynamic configuration, and the password does not. */
    Key {
      role = role.withTls(new TreeMap<>());
    }
  }

  /** Only where a fallback was accepted last. */
  private static final Map<Key, String> FALLBACKS = new ConcurrentHashMap<>();

  /** A login with the driver's properties. */
  public interface Attempt<T> {
    T with(Properties properties) throws SQLException;
  }

  private AcceptedPasswords() {}

  /** Tries the role's passwords until one is not rejected, beginning with the likeliest. */
  public static <T> T logIn(
      Endpoint server, Credentials role, Properties properties, Attempt<T> attempt)
      throws SQLException {
    if (role.fallbacks().isEmpty()) {
      return attempt.with(properties);
    }
    var inEffect = role.password().orElseThrow();
    var candidates =
        Stream.concat(
                Stream.of(at(server, role).orElseThrow(), inEffect), role.fallbacks().stream())
            .distinct()
            .iterator();
    while (true) {
      var password = candidates.next();
      PGProperty.PASSWORD.set(properties, password);
      try {
        var result = attempt.with(properties);
        FALLBACKS.compute(
            new Key(server, role), (_, _) -> password.equals(inEffect) ? null : password);
        return result;
      } catch (SQLException e) {
        if (!candidates.hasNext() || !WRONG_PASSWORD.equals(e.getSQLState())) {
          throw e;
        }
      }
    }
  }

  /** For PostgreSQL's programs, which try only one password. */
  public static Optional<String> at(Endpoint server, Credentials role) {
    return Optional.ofNullable(FALLBACKS.get(new Key(server, role))).or(role::password);
  }

  /** The servers that last accepted a fallback, each with that password. */
  public static Map<Endpoint, String> exceptions(Credentials role) {
    return FALLBACKS.entrySet().stream()
        .filter(it -> it.getKey().equals(new Key(it.getKey().server(), role)))
        .collect(Collectors.toMap(it -> it.getKey().server(), Map.Entry::getValue));
  }
}
