package dev.matriarch.config.password;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.LookupLogins;
import dev.matriarch.protocol.password.RotationSteps;
import dev.matriarch.protocol.password.Rotations;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Puts rotated passwords in place of the configured ones. Doing so again changes nothing. */
public final class RotatedSettings {
  private RotatedSettings() {}

  /** With the rotations that this member has stored. */
  public static AgentSettings load(AgentSettings settings, Consumer<String> warn) {
    try {
      var rotations = RotationFile.in(settings.cluster().dataDir()).read();
      unfinished(settings, rotations).forEach(warn);
      return of(settings, rotations);
    } catch (IOException e) {
      warn.accept(String.valueOf(e.getMessage()));
      return settings;
    }
  }

  /** A message for each rotation that is in progress or was interrupted. */
  public static List<String> unfinished(AgentSettings settings, Rotations rotations) {
    return logins(settings).entrySet().stream()
        .filter(it ->
            RotationSteps.unfinished(rotations.of(it.getKey()), it.getValue().password())
                .isPresent())
        .map(it -> it.getKey().text())
        .map(it ->
            "the rotation of the %1$s password has not finished. Run `matriarch password rotate %1$s`."
                .formatted(it))
        .toList();
  }

  /** The accounts that have a password on this member. */
  public static SortedMap<Account, Login> logins(AgentSettings settings) {
    var logins = new TreeMap<Account, Login>();
    roles(settings)
        .forEach((account, role) ->
            role.password().ifPresent(it -> logins.put(account, new Login(role.username(), it))));
    settings.restApi().authentication().ifPresent(it -> logins.put(Account.RESTAPI, it));
    return logins;
  }

  public static SortedMap<Account, Credentials> roles(AgentSettings settings) {
    var roles = new TreeMap<Account, Credentials>();
    settings
        .postgresql()
        .ifPresent(it -> {
          roles.put(Account.SUPERUSER, it.superuser());
          roles.put(Account.REPLICATION, it.replication());
          it.rewind().ifPresent(role -> roles.put(Account.REWIND, role));
          it.lookup().ifPresent(role -> roles.put(Account.PGBOUNCER, role));
        });
    return roles;
  }

  /** With the rotation that this member has stored; empty without a lookup role. */
  public static Optional<LookupLogins> lookup(AgentSettings settings) throws IOException {
    var rotations = RotationFile.in(settings.cluster().dataDir()).read();
    return Optional.ofNullable(logins(settings).get(Account.PGBOUNCER))
        .map(it -> LookupLogins.of(it.username(), it.password(), rotations));
  }

  public static AgentSettings of(AgentSettings settings, Rotations rotations) {
    return settings.with(
        restApi(settings.restApi(), rotations),
        settings.postgresql().map(it -> postgresql(it, rotations)));
  }

  private static RestApiSettings restApi(RestApiSettings it, Rotations rotations) {
    return new RestApiSettings(
        it.listen(),
        it.connectAddress(),
        it.authentication().map(login -> login(login, rotations)),
        it.allowlist(),
        it.tls(),
        it.httpExtraHeaders(),
        it.serverTokens(),
        it.ui(),
        it.client());
  }

  private static Login login(Login login, Rotations rotations) {
    return rotations
        .replacing(Account.RESTAPI, login.password())
        .map(it -> new Login(login.username(), it.inEffect(), it.alsoAccepted()))
        .orElse(login);
  }

  private static PostgresSettings postgresql(PostgresSettings it, Rotations rotations) {
    return it.with()
        .superuser(role(Account.SUPERUSER, it.superuser(), rotations))
        .replication(role(Account.REPLICATION, it.replication(), rotations))
        .rewind(it.rewind().map(role -> role(Account.REWIND, role, rotations)))
        .lookup(it.lookup().map(role -> role(Account.PGBOUNCER, role, rotations)))
        .build();
  }

  private static Credentials role(Account account, Credentials role, Rotations rotations) {
    return role.password()
        .flatMap(it -> rotations.replacing(account, it))
        .map(it ->
            new Credentials(
                role.username(), Optional.of(it.inEffect()), role.tls(), it.fallbacks()))
        .orElse(role);
  }
}
