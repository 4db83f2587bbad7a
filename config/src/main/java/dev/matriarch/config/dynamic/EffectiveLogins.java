package dev.matriarch.config.dynamic;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.TreeMap;

/**
 * The roles with which a member logs in to other servers.
 *
 * @param rewind the superuser, unless a rewind role is configured
 */
public record EffectiveLogins(Credentials replication, Credentials rewind) {
  /** For the servers of other members. */
  public static EffectiveLogins of(AgentSettings own, DynamicSettings dynamic) {
    return dynamic.security().verifyServers() ? verifying(own) : configured(own);
  }

  /** As {@link #of}, for the superuser. */
  public static Credentials superuser(AgentSettings own, DynamicSettings dynamic) {
    var role = own.postgresql().orElseThrow().superuser();
    return dynamic.security().verifyServers() ? verifying(role, own) : role;
  }

  /** For the source of a standby cluster, whose certificates are from another CA. */
  public static EffectiveLogins configured(AgentSettings own) {
    var postgres = own.postgresql().orElseThrow();
    return new EffectiveLogins(
        postgres.replication(), postgres.rewind().orElse(postgres.superuser()));
  }

  /**
   * As with {@code security.verify_servers}. A role's {@code sslrootcert} overrides the cluster's
   * CA.
   */
  public static EffectiveLogins verifying(AgentSettings own) {
    var configured = configured(own);
    return new EffectiveLogins(
        verifying(configured.replication, own), verifying(configured.rewind, own));
  }

  private static Credentials verifying(Credentials role, AgentSettings own) {
    var options = new TreeMap<>(role.tls());
    options.put("sslmode", "verify-full");
    own.cluster()
        .tls()
        .ifPresent(
            it -> options.putIfAbsent("sslrootcert", it.caFile().toAbsolutePath().toString()));
    return role.withTls(options);
  }
}
