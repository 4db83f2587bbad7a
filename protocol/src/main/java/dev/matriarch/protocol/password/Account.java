package dev.matriarch.protocol.password;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The logins whose passwords can be rotated. The names are stored, and sent to other agents. */
public enum Account {
  SUPERUSER,
  REPLICATION,
  REWIND,
  RESTAPI,
  /** The lookup role. */
  PGBOUNCER;

  /** The name in commands and requests. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  public boolean isRole() {
    return this != RESTAPI;
  }

  public static Optional<Account> named(String text) {
    return Stream.of(values()).filter(it -> it.text().equals(text)).findFirst();
  }
}
