package dev.matriarch.config.settings;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import java.util.List;
import java.util.function.Function;

/**
 * The result of a reload. Most settings take effect at once. The member's identity, addresses and
 * directories change only when the agent restarts, because others depend on them.
 *
 * @param inForce the settings now in effect
 * @param needRestart the changed keys that require a restart
 */
public record ReloadedSettings(AgentSettings inForce, List<String> needRestart) {

  private record Fixed(String key, Function<AgentSettings, Object> value) {}

  private static final List<Fixed> FIXED =
      List.of(
          new Fixed("name", AgentSettings::name),
          new Fixed("scope", AgentSettings::scope),
          new Fixed("cluster.listen", it -> it.cluster().listen()),
          new Fixed("cluster.connect_address", it -> it.cluster().connectAddress()),
          new Fixed("cluster.members", it -> it.cluster().written()),
          new Fixed("cluster.data_dir", it -> it.cluster().dataDir()),
          new Fixed("cluster.tls", it -> it.cluster().tls()),
          new Fixed("cluster.trusted_network", it -> it.cluster().trustedNetwork()),
          new Fixed("etcd3", AgentSettings::store),
          new Fixed("restapi.listen", it -> it.restApi().listen()),
          new Fixed("restapi.connect_address", it -> it.restApi().connectAddress()),
          new Fixed("postgresql", it -> it.postgresql().isPresent()),
          postgres("listen", it -> it.listenAddresses() + ":" + it.port()),
          postgres("connect_address", PostgresSettings::connectAddress),
          postgres("data_dir", PostgresSettings::dataDir),
          postgres("config_dir", it -> it.dataDir().relativize(it.configDir())),
          postgres("bin_dir", PostgresSettings::binDir),
          postgres("pgpass", PostgresSettings::pgpass),
          postgres("authentication.superuser.username", it -> it.superuser().username()),
          postgres("authentication.replication.username", it -> it.replication().username()),
          postgres("authentication.rewind.username", it -> it.rewind().map(Credentials::username)),
          new Fixed("watchdog", AgentSettings::watchdog),
          new Fixed("pgbouncer.socket", it -> it.pgBouncer().sockets()),
          new Fixed("virtual_ip", AgentSettings::virtualIps),
          new Fixed("log.type", it -> it.log().json()),
          new Fixed("log.dir", it -> it.log().dir()),
          new Fixed("log.file_size", it -> it.log().fileSizeBytes()),
          new Fixed("log.file_num", it -> it.log().fileNum()));

  private static Fixed postgres(String key, Function<PostgresSettings, Object> value) {
    return new Fixed("postgresql." + key, it -> it.postgresql().map(value));
  }

  /**
   * Merges a reloaded file into the running configuration.
   *
   * @param before the settings in effect until now
   * @param file the settings just read
   */
  public static ReloadedSettings of(AgentSettings before, AgentSettings file) {
    var different =
        FIXED.stream()
            .filter(it -> !it.value().apply(before).equals(it.value().apply(file)))
            .map(Fixed::key)
            .toList();
    var inForce =
        new AgentSettings(
            before.name(),
            before.scope(),
            before.cluster(),
            before.store(),
            restApi(before.restApi(), file.restApi()),
            before
                .postgresql()
                .map(old -> file.postgresql().map(it -> postgresql(old, it)).orElse(old)),
            before.bootstrap(),
            file.scripts(),
            file.tags(),
            before.watchdog(),
            pgBouncer(before.pgBouncer(), file.pgBouncer()),
            before.virtualIps(),
            log(before.log(), file.log()),
            file.unused());
    // If the whole section was added or removed, do not list its keys.
    return new ReloadedSettings(
        inForce,
        different.contains("postgresql")
            ? different.stream().filter(it -> !it.startsWith("postgresql.")).toList()
            : different);
  }

  private static RestApiSettings restApi(RestApiSettings before, RestApiSettings file) {
    return new RestApiSettings(
        before.listen(),
        before.connectAddress(),
        file.authentication(),
        file.allowlist(),
        file.tls(),
        file.httpExtraHeaders(),
        file.serverTokens(),
        file.ui(),
        file.client());
  }

  private static PostgresSettings postgresql(PostgresSettings before, PostgresSettings file) {
    return new PostgresSettings(
        before.listenAddresses(),
        before.port(),
        before.connectAddress(),
        before.dataDir(),
        before.configDir(),
        file.customConf(),
        before.binDir(),
        before.pgpass(),
        role(before.superuser(), file.superuser()),
        role(before.replication(), file.replication()),
        before.rewind().map(old -> file.rewind().map(it -> role(old, it)).orElse(old)),
        file.lookup(),
        file.useUnixSocket(),
        file.useUnixSocketRepl(),
        file.parameters(),
        file.pgHba(),
        file.serverKeys(),
        file.usePgRewind(),
        file.rewindOptions(),
        file.basebackup(),
        file.pgCtlTimeout());
  }

  /** Takes the new credentials only if the user name is unchanged. */
  private static Credentials role(Credentials before, Credentials file) {
    return before.username().equals(file.username()) ? file : before;
  }

  private static PgBouncerSettings pgBouncer(PgBouncerSettings before, PgBouncerSettings file) {
    return before.sockets().equals(file.sockets()) ? file : before;
  }

  private static LogSettings log(LogSettings before, LogSettings file) {
    return new LogSettings(
        file.level(),
        before.json(),
        before.dir(),
        before.fileNum(),
        before.fileSizeBytes(),
        file.loggers());
  }
}
