package dev.matriarch.actors.password;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.LookupRole;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotation;
import dev.matriarch.protocol.password.Rotations;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.routing.pgbouncer.LocalPoolers;
import dev.matriarch.routing.pgbouncer.LookupSwitch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * This member's part in rotations. The methods block.
 *
 * @param host empty on a witness
 */
public record LocalPasswords(
    Supplier<AgentSettings> settings,
    RotationStore store,
    Optional<PostgresHost> host,
    Supplier<Optional<NodeView>> view) {
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * Stores what is newer.
   *
   * @param planned the accounts to check, because their rotation is about to begin. The lookup role
   *     is also named in each phase, and the answer then waits for PgBouncer
   */
  public Receipt receive(Rotations offered, List<Account> planned) {
    Optional<String> obstacle;
    try {
      store.merge(offered);
      obstacle =
          planned.stream()
              .filter(it -> it != Account.PGBOUNCER)
              .flatMap(it -> role(it).flatMap(this::usedByPgBouncer).stream())
              .findFirst();
    } catch (IOException e) {
      obstacle = Optional.of("could not store the passwords: %s.".formatted(e));
    }
    if (!planned.contains(Account.PGBOUNCER)) {
      return new Receipt(store.get(), logins(), obstacle, Optional.empty());
    }
    return new Receipt(
        store.get(),
        logins(),
        obstacle,
        poolers().map(LookupSwitch::new).flatMap(it -> it.obstacle().or(it::await)));
  }

  /** A fingerprint of each name and password in effect. */
  Map<Account, Long> logins() {
    var logins = new TreeMap<Account, Long>();
    RotatedSettings.logins(settings.get())
        .forEach((account, it) ->
            logins.put(account, Rotation.fingerprint(it.username() + ":" + it.password())));
    return logins;
  }

  private Optional<Credentials> role(Account account) {
    return Optional.ofNullable(RotatedSettings.roles(settings.get()).get(account));
  }

  private Optional<LocalPoolers> poolers() {
    return host.map(it ->
        new LocalPoolers(
            it,
            view.get()
                .map(NodeView::settings)
                .orElseGet(
                    () -> DynamicSettingsReader.read(it.agent().bootstrap().dcs()).settings())));
  }

  private Optional<String> usedByPgBouncer(Credentials role) {
    return poolers()
        .orElseThrow()
        .ask(console ->
            lists(Path.of(console.setting("auth_file")), role)
                ? Optional.of(
                    "PgBouncer has the password of role %s in its auth_file, so its clients would be locked out. Give it a lookup role (postgresql.authentication.pgbouncer), and remove that line."
                        .formatted(role.username()))
                : Optional.empty());
  }

  private static boolean lists(Path file, Credentials role) throws IOException {
    var name = '"' + role.username().replace("\"", "\"\"") + '"';
    return Files.isRegularFile(file)
        && new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
            .lines()
            .anyMatch(it -> it.strip().startsWith(name));
  }

  /**
   * Gives a role on the local primary the password in effect.
   *
   * @param always also if its password is unknown, as after a manual change
   */
  Outcome alterRole(Account account, boolean always) {
    // No newer password may take effect between reading this one and setting it.
    synchronized (store) {
      var role = role(account).filter(it -> always || !it.fallbacks().isEmpty());
      if (role.isEmpty()) {
        return new Outcome.Done("not rotated");
      }
      try (var connection = host.orElseThrow().local().open(PgConnection.SHORT_JOB, TIMEOUT)) {
        if (account == Account.PGBOUNCER) {
          return LookupRole.rotate(connection, settings.get(), always);
        }
        return always || Roles.hasFallback(connection, role.get())
            ? Roles.setPassword(connection, role.get())
            : new Outcome.Done("unchanged");
      } catch (SQLException e) {
        return new Outcome.Failed(
            "could not set the password of role %s: %s"
                .formatted(role.get().username(), e.getMessage()));
      }
    }
  }
}
