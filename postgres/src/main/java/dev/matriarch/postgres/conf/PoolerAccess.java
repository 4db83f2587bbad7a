package dev.matriarch.postgres.conf;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.password.LookupLogins;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Whether {@code pg_hba} lines admit a member's PgBouncer. PostgreSQL sees the member's address,
 * for the lookup role and for every pooled client. The agent adds no lines for the clients, because
 * only the operator can decide which applications may log in.
 */
public final class PoolerAccess {
  /** Stands for the roles and databases that no line names. */
  public static final String ANY = "matriarch check";

  private final List<HbaRule> rules;
  private final PostgresSettings settings;

  public PoolerAccess(String hba, PostgresSettings settings) {
    rules = HbaRule.records(hba).stream().flatMap(it -> HbaRule.parse(it).stream()).toList();
    this.settings = settings;
  }

  /**
   * The lookup role, or {@link #ANY} for all applications, if it certainly cannot log in to any
   * database from this host.
   */
  public Optional<String> refusedRole(String host) {
    List<InetAddress> addresses;
    try {
      addresses = List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException _) {
      return Optional.empty();
    }
    // Trying each role with each database on all rules would take hours with a thousand of them.
    var relevant =
        rules.stream().filter(it -> addresses.stream().anyMatch(it::mayConcern)).toList();
    var admitsApplication =
        names(rules, HbaRule::users)
            .filter(it -> !settings.clusterRoles().contains(it))
            .anyMatch(it -> mayAdmit(relevant, it, addresses));
    return admitsApplication
        ? settings
            .lookup()
            .map(Credentials::username)
            .filter(it -> !isReserved(it) && !mayAdmit(relevant, it, addresses))
        : Optional.of(ANY);
  }

  /**
   * The lookups that the agent admits from every member, including later ones. There are none
   * unless a line rejects the role by name, as {@code init} writes it.
   */
  public List<AgentHbaLines.Login> reservedLogins() {
    return settings.lookup().stream()
        .flatMap(role ->
            Stream.of(role.username(), LookupLogins.spareOf(role.username()))
                .filter(this::isReserved)
                .map(it -> new Credentials(it, role.password())))
        .map(it -> new AgentHbaLines.Login(Optional.of("all"), it))
        .toList();
  }

  private boolean isReserved(String role) {
    return rules.stream()
        .filter(it -> it.isReject() && it.databases().equals(List.of("all")))
        .anyMatch(it -> it.users().stream().map(HbaRule::unquoted).anyMatch(role::equals));
  }

  /** For the result of {@link #refusedRole}. */
  public static String text(String role, String host) {
    return "pg_hba does not admit %s from %s, so no client can log in through its PgBouncer"
        .formatted(role.equals(ANY) ? "any application" : "the role " + role, host);
  }

  public static String advice(String host) {
    var prefix = HbaRule.literal(host).map(it -> "/" + it.getAddress().length * Byte.SIZE);
    return "Add a line such as \"host all all %s%s scram-sha-256\" to postgresql.pg_hba; use hostssl with TLS."
        .formatted(host, prefix.orElse(""));
  }

  private static Stream<String> names(List<HbaRule> rules, Function<HbaRule, List<String>> field) {
    return Stream.concat(Stream.of(ANY), rules.stream().flatMap(it -> field.apply(it).stream()))
        .filter(it -> !it.equals("replication"))
        .map(HbaRule::unquoted)
        .distinct();
  }

  private static boolean mayAdmit(List<HbaRule> rules, String role, List<InetAddress> addresses) {
    var own = rules.stream().filter(it -> it.mayConcern(role)).toList();
    return Stream.concat(names(own, HbaRule::databases), Stream.of(role))
        .anyMatch(database ->
            addresses.stream()
                .anyMatch(from ->
                    mayAdmit(own, database, role, from, true)
                        || mayAdmit(own, database, role, from, false)));
  }

  private static boolean mayAdmit(
      List<HbaRule> rules, String database, String role, InetAddress from, boolean isEncrypted) {
    var attempt =
        new HbaRule.Attempt(Optional.of(database), role, Optional.of(from), false, isEncrypted);
    return rules.stream()
        .takeWhile(it -> !it.isReject() || it.matches(attempt) != HbaRule.Match.YES)
        .anyMatch(it -> !it.isReject() && it.matches(attempt) != HbaRule.Match.NO);
  }
}
