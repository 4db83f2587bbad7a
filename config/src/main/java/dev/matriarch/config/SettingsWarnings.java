package dev.matriarch.config;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.SettingsRisks;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.model.Endpoint;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Warnings about valid settings that leave a cluster open to the network, or cannot fail over. */
public final class SettingsWarnings {
  public static final String TWO_MEMBERS =
      "a cluster of two members survives no failure: a quorum requires both. Add a third member or"
          + " a witness.";

  private final AgentSettings settings;
  private final List<String> warnings = new ArrayList<>();

  private SettingsWarnings(AgentSettings settings) {
    this.settings = settings;
  }

  /** One sentence or two each; none contains a password. */
  public static List<String> of(AgentSettings settings) {
    var found = new SettingsWarnings(settings);
    found.checkAgentPort();
    found.checkPasswords();
    found.checkMembers();
    hbaLines(settings)
        .forEach((key, lines) -> found.warnings.addAll(SettingsRisks.trust(key, lines)));
    return List.copyOf(found.warnings);
  }

  /**
   * Why this member must not bootstrap a cluster. For a cluster that exists these are only
   * warnings, because a refusal would be an outage.
   */
  public static Optional<String> bootstrapObstacle(AgentSettings settings) {
    var found = new SettingsWarnings(settings);
    found.checkAgentPort();
    found.checkPasswords();
    return Optional.of(String.join(" ", found.warnings))
        .filter(it -> !it.isEmpty())
        .map("no new cluster is created, because %s Then restart the agents"::formatted);
  }

  /** The lines for {@code pg_hba.conf}, by the key that has them. */
  public static SortedMap<String, List<String>> hbaLines(AgentSettings settings) {
    var dynamic = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();
    var lines = new TreeMap<String, List<String>>();
    lines.put("bootstrap.pg_hba", settings.bootstrap().pgHba());
    SettingsRisks.hba(dynamic.pgHba(), dynamic.serverKeys())
        .forEach((key, it) -> lines.put("bootstrap.dcs." + key, it));
    settings
        .postgresql()
        .ifPresent(it -> lines.putAll(SettingsRisks.hba(it.pgHba(), it.serverKeys())));
    return lines;
  }

  private void checkAgentPort() {
    var cluster = settings.cluster();
    if (cluster.tls().isEmpty()
        && !cluster.trustedNetwork()
        && !ListenAddress.isLoopback(cluster.listen().host())) {
      warnings.add(
          ("the agent port %s is not protected: any client that can connect can act as a member,"
                  + " and bypass the REST login. Set cluster.tls, or cluster.trusted_network: true"
                  + " (PATRONI_CLUSTER_TRUSTED_NETWORK) if only the members can reach it.")
              .formatted(cluster.listen()));
    }
  }

  private void checkPasswords() {
    checkPassword(
        "restapi.authentication",
        settings.restApi().authentication().map(RestApiSettings.Login::password));
    checkPassword(
        "etcd3", settings.store().flatMap(EtcdSettings::login).map(EtcdSettings.Login::password));
    settings
        .postgresql()
        .ifPresent(it -> {
          checkPassword("postgresql.authentication.superuser", it.superuser().password());
          checkPassword("postgresql.authentication.replication", it.replication().password());
          checkPassword(
              "postgresql.authentication.rewind",
              it.rewind().flatMap(PostgresSettings.Credentials::password));
        });
  }

  private void checkPassword(String section, Optional<String> password) {
    if (password.filter(it -> it.startsWith("change-me")).isPresent()) {
      warnings.add(section + ".password is a publicly known example password. Change it.");
    }
  }

  private void checkMembers() {
    if (settings.store().isEmpty() && settings.cluster().members().size() == 2) {
      warnings.add(TWO_MEMBERS);
    }
    checkOwnAddress("restapi", settings.restApi().connectAddress());
    settings.postgresql().ifPresent(it -> checkOwnAddress("postgresql", it.connectAddress()));
  }

  /**
   * Warns if a published address is on another member's host, unless this member shares that host.
   */
  private void checkOwnAddress(String section, Endpoint published) {
    var host = comparable(published.host());
    if (host.equals(comparable(settings.cluster().connectAddress().host()))) {
      return;
    }
    settings.cluster().members().entrySet().stream()
        .filter(it -> comparable(it.getValue().host()).equals(host))
        .findFirst()
        .ifPresent(it ->
            warnings.add(
                "%s.connect_address %s is on the host of member %s. Specify the address of %s."
                    .formatted(section, published, it.getKey(), settings.name())));
  }

  private static String comparable(String host) {
    try {
      return InetAddress.ofLiteral(host).getHostAddress();
    } catch (IllegalArgumentException _) {
      return host.toLowerCase(Locale.ROOT);
    }
  }
}
