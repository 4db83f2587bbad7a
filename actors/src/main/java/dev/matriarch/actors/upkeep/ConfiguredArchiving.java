package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.SettingLookup;

/**
 * Reads the parameters of archiving from the configuration files. That needs no connection, which a
 * stopped server and a standby without {@code hot_standby} refuse. An unreadable value is empty.
 */
record ConfiguredArchiving(PostgresHost host) {
  String mode() {
    return setting("archive_mode");
  }

  /** Empty if PostgreSQL uses none. */
  String command() {
    return setting("archive_library").isEmpty() ? setting("archive_command") : "";
  }

  private String setting(String name) {
    return host.resources()
        .tools()
        .found()
        .map(it -> new SettingLookup(it.binaries(), it.user(), host.fencePlace(it).conf(), name))
        .map(SettingLookup::inForce)
        .orElse("");
  }
}
