package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.EffectiveHba;
import dev.matriarch.postgres.conf.PoolerHba;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.settings.SettingsRole;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/**
 * Checks on the leader that PgBouncer can apply a change of the dynamic configuration without
 * locking clients out.
 */
public record LoginReview(PostgresHost host, DynamicSettings before, DynamicSettings after) {
  private static final String KEY = "security.pgbouncer_hba";
  private static final int SHOWN_MAX = 3;

  /** Why the change is refused, a sentence each. */
  public List<String> refusals(Collection<MemberStatus> members) {
    var all = new ArrayList<String>();
    var pooled = members.stream().filter(it -> it.poolers().isPresent()).toList();
    var enablesRules = after.security().pgbouncerHba() && !before.security().pgbouncerHba();
    var enablesVerification =
        after.security().verifyServers() && !before.security().verifyServers();
    if (enablesVerification
        && !pooled.isEmpty()
        && LoginFiles.authorities(host.agent()).isEmpty()) {
      all.add(
          "security.verify_servers: PgBouncer needs a CA file. Set the replication role's"
              + " sslrootcert to an absolute path on all members.");
    }
    if (enablesRules || enablesVerification) {
      for (var member : pooled) {
        if (!member.poolers().orElseThrow().stream()
            .allMatch(it ->
                it.logins()
                    .filter(its -> its.managed() && !(enablesRules && its.readsCatalog()))
                    .isPresent())) {
          all.add(
              "%s: PgBouncer on %s does not use the agent's login settings. Run `matriarch install` as root on that member, and then `matriarch doctor`."
                  .formatted(enablesRules ? KEY : "security.verify_servers", member.node()));
        }
      }
    }
    if (!pooled.isEmpty()
        && after.security().pgbouncerHba()
        && (enablesRules || !primaryHba(before).equals(primaryHba(after)))) {
      try {
        all.addAll(lockouts(enablesRules));
      } catch (IOException e) {
        all.add("%s: could not read pg_hba.conf: %s.".formatted(KEY, e));
      }
    }
    return all;
  }

  private List<String> primaryHba(DynamicSettings dynamic) {
    return dynamic
        .serverKeys()
        .lines()
        .getOrDefault(SettingsRole.PRIMARY.key(ServerKeys.HBA), dynamic.pgHba());
  }

  private List<String> lockouts(boolean enablesRules) throws IOException {
    var rules = new EffectiveHba(host.agent(), after).forPgBouncer();
    var gaps = new ArrayList<>(rules.gaps());
    var all = new ArrayList<String>();
    if (enablesRules) {
      new LocalPoolers(host, before)
          .ask(it ->
              refusedClients(it, rules, host.settings())
                  .map(clients ->
                      "PgBouncer would refuse the next login of %s. Admit them in postgresql.pg_hba, or connect them directly to PostgreSQL, as superusers must."
                          .formatted(clients)))
          .ifPresent(it -> all.add(KEY + ": " + it));
    } else {
      gaps.removeAll(new EffectiveHba(host.agent(), before).forPgBouncer().gaps());
    }
    gaps.stream()
        .filter(PoolerHba.Gap::affectsPasswords)
        .forEach(it ->
            all.add(
                "%s: %s. Use plain names and IP addresses in pg_hba.".formatted(KEY, it.text())));
    return all;
  }

  /** Some of the connected clients that could not log in again with these rules, as text. */
  public static Optional<String> refusedClients(
      Console console, PoolerHba rules, PostgresSettings postgres) throws IOException {
    var superusers = superusers(postgres);
    var seen = new HashSet<List<String>>();
    var keys = List.of("database", "user", "addr", "tls");
    // Clients that have not logged in may be anyone.
    return console
        .run(
            "SHOW CLIENTS",
            it ->
                it.getOrDefault("state", "").matches("active|idle")
                    && seen.add(keys.stream().map(key -> it.getOrDefault(key, "")).toList()))
        .stream()
        .filter(it -> !"pgbouncer".equals(it.get("user")))
        .filter(it ->
            superusers.contains(it.getOrDefault("user", ""))
                || !rules.admits(
                    it.getOrDefault("database", ""),
                    it.getOrDefault("user", ""),
                    Optional.ofNullable(it.get("addr"))
                        .filter(from -> !from.startsWith("unix"))
                        .map(InetAddress::ofLiteral),
                    !it.getOrDefault("tls", "").isEmpty()))
        .map(it -> "%s from %s".formatted(it.get("user"), it.get("addr")))
        .distinct()
        .limit(SHOWN_MAX)
        .reduce((one, other) -> one + ", " + other);
  }

  private static List<String> superusers(PostgresSettings postgres) {
    try (var connection =
        PgConnection.local(postgres).open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Sql.rows(
          connection, "SELECT rolname FROM pg_roles WHERE rolsuper", row -> row.getString(1));
    } catch (SQLException _) {
      return List.of(postgres.superuser().username());
    }
  }
}
