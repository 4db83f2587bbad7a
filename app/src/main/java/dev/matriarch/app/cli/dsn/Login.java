package dev.matriarch.app.cli.dsn;

import java.util.Optional;

/** The part of a connection string that means the same to every driver. */
record Login(
    Optional<String> database,
    Optional<String> user,
    Optional<String> sslmode,
    Optional<String> sslrootcert) {

  Settings tls() {
    return Settings.NONE.with("sslmode", sslmode).with("sslrootcert", sslrootcert);
  }
}
