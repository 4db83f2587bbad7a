package dev.matriarch.config.section;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.password.Account;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/** Reads {@code postgresql.authentication}. */
public final class AuthenticationSection {
  private AuthenticationSection() {}

  /** Always has the superuser, and the replication role unless a problem was recorded. */
  public static Map<Account, Credentials> read(Section postgres) {
    var section = postgres.sectionOrEmpty("authentication");
    var roles = new EnumMap<Account, Credentials>(Account.class);
    roles.put(
        Account.SUPERUSER,
        section
            .section("superuser")
            .flatMap(role -> RoleSection.read(role, Optional.of("postgres")))
            .orElse(new Credentials("postgres", Optional.empty())));
    var replication = section.section("replication");
    if (replication.isEmpty()) {
      section.missing(
          "replication", "Add a section with the username and password of the replication role.");
    }
    replication
        .flatMap(it -> RoleSection.read(it, Optional.empty()))
        .ifPresent(it -> roles.put(Account.REPLICATION, it));
    section
        .section("rewind")
        .flatMap(it -> RoleSection.read(it, Optional.empty()))
        .ifPresent(it -> roles.put(Account.REWIND, it));
    section
        .section("pgbouncer")
        .flatMap(it -> lookup(it, roles.values()))
        .ifPresent(it -> roles.put(Account.PGBOUNCER, it));
    section.finish(Map.of());
    return roles;
  }

  private static Optional<Credentials> lookup(Section section, Collection<Credentials> others) {
    var role = RoleSection.read(section, Optional.empty());
    var taken = others.stream().map(Credentials::username).toList();
    if (role.filter(it -> taken.contains(it.username()) || it.username().equals("pgbouncer"))
        .isPresent()) {
      section.problem(
          "username", "Specify a role that has no other use, such as 'pgbouncer_lookup'.");
    }
    if (role.flatMap(Credentials::password).isEmpty()
        && section.value(PasswordKeys.FILE).isEmpty()) {
      section.missing(
          "password", "Specify the password with which PgBouncer logs in as this role.");
    }
    return role;
  }
}
