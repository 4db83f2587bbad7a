package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PostgresShell;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.conf.AdoptedConf;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.ParameterText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Gives a running server the file layout of any other member. No step changes a setting or stops
 * the server, so an interrupted handover can be repeated.
 */
public final class ServerHandover {
  private static final Duration ELECTION = Duration.ofMinutes(1);

  private final AdoptableServer server;
  private final AgentSettings settings;
  private final Path dataDir;
  private final List<String> restartFor;

  /** The files that the postmaster reads, by their names in the data directory. */
  private final Map<String, Path> inUse;

  /** Announces the handover in the plan. */
  ServerHandover(AdoptableServer server, AgentSettings settings, HostPlan plan) {
    this.server = server;
    this.settings = settings;
    dataDir = server.running().dataDir();
    var login = server.login();
    inUse =
        Map.of(
            "postgresql.conf",
            server.running().configFile(),
            "pg_hba.conf",
            Path.of(login.setting("hba_file")),
            "pg_ident.conf",
            Path.of(login.setting("ident_file")));
    Stream.concat(Stream.of(dataDir), inUse.values().stream().map(it -> it.resolveSibling("")))
        .distinct()
        .forEach(it ->
            AdoptableServer.require(
                HostPlan.postgresCanWriteTo(it),
                "user postgres cannot write to %s. Change its owner.".formatted(it)));
    restartFor =
        server.needingRestart(
            EffectiveParameters.of(
                DynamicSettingsReader.read(settings.bootstrap().dcs()).settings(),
                settings.postgresql().orElseThrow(),
                settings.scope(),
                new ServerTraits(login.major())));
    plan.announce(
        "the server in %s keeps running, and becomes the leader once %s. From then on it needs %s."
            .formatted(dataDir, condition(), usesEtcd() ? "etcd" : "that majority"));
    plan.announce(
        "the cluster's configuration will replace %s, pg_hba.conf, pg_ident.conf and the settings of ALTER SYSTEM. The files are kept as *%s."
            .formatted(server.running().configFile(), PostgresShell.ORIGINAL));
    plan.announce(
        restartFor.isEmpty()
            ? "no restart is needed."
            : "one restart is needed, at a time that you choose, for %s."
                .formatted(String.join(", ", restartFor)));
  }

  private boolean usesEtcd() {
    return settings.store().isPresent();
  }

  private String condition() {
    return usesEtcd()
        ? "its agent has reached etcd"
        : "a majority of the agents is running and connected";
  }

  public void moveConfiguration() {
    var running = server.running();
    var conf = new AdoptedConf(dataDir);
    var parameters = new TreeMap<>(running.parameters());
    parameters.putAll(current("listen_addresses", "port", "cluster_name"));
    conf.files(parameters, running.hba(), running.ident())
        .forEach((name, text) -> PostgresShell.replace(dataDir.resolve(name), text));
    inUse.forEach((name, file) -> {
      if (isSame(file, dataDir.resolve(name))) {
        return;
      }
      if (file.equals(running.configFile())) {
        var places = current("data_directory", "hba_file", "ident_file", "external_pid_file");
        places.values().removeIf(String::isEmpty);
        PostgresShell.replace(file, conf.stub() + ParameterText.of(places));
      } else {
        PostgresShell.replaceByLink(file, dataDir.resolve(name));
      }
    });
    // Its settings would override every later edit-config.
    PostgresShell.replace(dataDir.resolve("postgresql.auto.conf"), "");
  }

  private SortedMap<String, String> current(String... names) {
    var values = new TreeMap<String, String>();
    Stream.of(names).forEach(it -> values.put(it, server.login().setting(it)));
    return values;
  }

  private static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException _) {
      return false;
    }
  }

  /** Waits for the election if it needs no further agents, so that a restart can follow at once. */
  public boolean awaitAdoption() {
    var members = settings.cluster().members().values();
    if (!usesEtcd()
        && members.stream().filter(it -> answers(it.host())).count() * 2 <= members.size()) {
      return false;
    }
    // The leader creates this role.
    var query =
        "SELECT 1 FROM pg_roles WHERE rolname = "
            + Sql.literal(settings.postgresql().orElseThrow().replication().username());
    var end = Instant.now().plus(ELECTION);
    while (server.login().value(query).isEmpty()) {
      if (Instant.now().isAfter(end)) {
        return false;
      }
      LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
    }
    return true;
  }

  private boolean answers(String host) {
    try (var socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(host, settings.restApi().connectAddress().port()), 2_000);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  public String nextSteps(boolean isAdopted) {
    var text =
        isAdopted
            ? "The cluster has adopted the server."
            : "The server is adopted once %s.".formatted(condition());
    return restartFor.isEmpty()
        ? text
        : "%s It needs one restart%s:\n  matriarch restart %s %s"
            .formatted(
                text,
                restartFor.stream()
                        .anyMatch(it -> it.matches("listen_addresses|wal_level|max_wal_senders"))
                    ? "; the other members may be unable to clone it before"
                    : "",
                settings.scope(),
                settings.name());
  }
}
