package dev.matriarch.config.section;

import dev.matriarch.config.dynamic.EffectiveTags;
import dev.matriarch.config.dynamic.ManagedParameters;
import dev.matriarch.config.dynamic.ServerKeysReader;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.settings.ServerKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads {@code postgresql}. */
public final class PostgresSection {
  static final int PORT = 5432;

  private static final String LISTEN =
      "Specify host:port, such as '10.0.0.1:5432' or '*:5432', or several hosts with one port,"
          + " such as '127.0.0.1,10.0.0.1:5432'.";
  public static final Duration PG_CTL_TIMEOUT = Duration.ofSeconds(60);

  /** The other options of pg_rewind are the agent's. */
  private static final List<String> REWIND_OPTIONS =
      List.of("debug", "no-sync", "progress", "sync-method");

  final Optional<ListenAddress> listen;
  final Optional<Endpoint> connectAddress;
  public final Optional<Path> dataDir;

  private final Optional<Path> configDir;
  private final Optional<Path> customConf;
  private final Optional<Path> binDir;
  private final Optional<Path> pgpass;
  private final Credentials superuser;
  private final Optional<Credentials> replication;
  private final Optional<Credentials> rewind;
  private final Optional<Credentials> lookup;
  private final boolean useUnixSocket;
  private final boolean useUnixSocketRepl;
  private final SortedMap<String, String> parameters;
  private final List<String> pgHba;
  private final ServerKeys serverKeys;
  private final List<String> rewindOptions;
  private final Optional<Boolean> usePgRewind;
  private final SortedMap<String, List<String>> basebackup;
  private final Duration pgCtlTimeout;

  public PostgresSection(Section section, Findings findings) {
    listen = section.addresses("listen", PORT, LISTEN);
    connectAddress =
        AddressRules.connectAddress(section, listen.flatMap(ListenAddress::reachable), PORT);
    var hasDataDir =
        section.required(
            "data_dir",
            "Specify the PostgreSQL data directory, such as '/var/lib/postgresql/matriarch'.");
    dataDir = hasDataDir.flatMap(_ -> section.path("data_dir"));
    configDir = section.path("config_dir");
    customConf = customConf(section);
    binDir = section.path("bin_dir");
    pgpass = section.path("pgpass");
    useUnixSocket = section.flag("use_unix_socket").orElse(false);
    useUnixSocketRepl = section.flag("use_unix_socket_repl").orElse(false);
    usePgRewind = section.flag("use_pg_rewind");
    pgCtlTimeout = section.duration("pg_ctl_timeout", PG_CTL_TIMEOUT, Duration.ofSeconds(1));
    pgHba = section.lines("pg_hba");
    serverKeys =
        new ServerKeysReader(
                key -> section.mentions(key) && section.at(key).isPresent(),
                section::parameters,
                section::lines)
            .read(findings::warn);
    rewindOptions = rewindOptions(section, findings);
    parameters = parameters(section, findings);
    basebackup = basebackup(section, findings);
    section.path("wal_dir").ifPresent(it -> setWalDir(section, it));

    var roles = AuthenticationSection.read(section);
    superuser = Objects.requireNonNull(roles.get(Account.SUPERUSER));
    replication = Optional.ofNullable(roles.get(Account.REPLICATION));
    rewind = Optional.ofNullable(roles.get(Account.REWIND));
    lookup = Optional.ofNullable(roles.get(Account.PGBOUNCER));
    finish(section, findings);
  }

  /** The settings; empty if a required key is missing. */
  public Optional<PostgresSettings> settings(Path agentDir) {
    if (listen.isEmpty()
        || connectAddress.isEmpty()
        || dataDir.isEmpty()
        || replication.isEmpty()) {
      return Optional.empty();
    }
    var address = listen.get();
    return Optional.of(
        new PostgresSettings(
            String.join(",", address.hosts()),
            address.port(),
            connectAddress.get(),
            dataDir.get(),
            configDir.orElse(dataDir.get()),
            customConf,
            binDir,
            pgpass.orElse(agentDir.resolve("pgpass")),
            superuser,
            replication.get(),
            rewind,
            lookup,
            useUnixSocket,
            useUnixSocketRepl,
            parameters,
            pgHba,
            serverKeys,
            usePgRewind,
            rewindOptions,
            basebackup,
            pgCtlTimeout));
  }

  private void setWalDir(Section section, Path walDir) {
    if (dataDir.filter(it -> it.startsWith(walDir) || walDir.startsWith(it)).isPresent()) {
      section.problem("wal_dir", "Specify a directory that is neither in data_dir nor above it.");
    }
    var option = basebackup.put(PostgresSettings.WALDIR, List.of(walDir.toString()));
    if (option != null && !option.getLast().equals(walDir.toString())) {
      section.problem("wal_dir", "basebackup.waldir names another directory. Remove that option.");
    }
  }

  /** PostgreSQL does not start without a file that it is to include. */
  private static Optional<Path> customConf(Section section) {
    var path = section.path("custom_conf");
    if (path.filter(Files::isReadable).isEmpty() && path.isPresent()) {
      section.problem("custom_conf", "The file does not exist or is not readable by this user.");
    }
    return path;
  }

  private static SortedMap<String, String> parameters(Section section, Findings findings) {
    var result = new TreeMap<String, String>();
    section
        .parameters("recovery_conf")
        .forEach((name, value) -> {
          if (ManagedParameters.isOfRecovery(name)) {
            result.put(name, value);
          } else {
            findings.unused(
                section.pathOf("recovery_conf") + "." + name, "the agent manages this parameter");
          }
        });
    result.putAll(section.parameters("parameters"));
    // Feedback would hold back vacuum on the primary for as long as the delay.
    EffectiveTags.delay(result).ifPresent(_ -> result.putIfAbsent("hot_standby_feedback", "off"));
    return ManagedParameters.kept(section.pathOf("parameters"), result, findings::warn);
  }

  private static SortedMap<String, List<String>> basebackup(Section section, Findings findings) {
    var result = new TreeMap<String, List<String>>();
    section
        .options("basebackup")
        .forEach((option, values) -> {
          if (PostgresSettings.BASEBACKUP_OF_AGENT.contains(option)) {
            findings.warn(
                "%s.%s is ignored: the agent sets this option"
                    .formatted(section.pathOf("basebackup"), option));
          } else {
            result.put(option, List.copyOf(values));
          }
        });
    return result;
  }

  private static List<String> rewindOptions(Section section, Findings findings) {
    var arguments = new ArrayList<String>();
    section
        .options("rewind")
        .forEach((option, values) -> {
          if (REWIND_OPTIONS.contains(option)) {
            values.forEach(it -> arguments.add("--" + option + (it.isEmpty() ? "" : "=" + it)));
          } else {
            findings.warn(
                "%s.%s is ignored: the options that can be set are %s"
                    .formatted(
                        section.pathOf("rewind"), option, String.join(", ", REWIND_OPTIONS)));
          }
        });
    return List.copyOf(arguments);
  }

  /** A section with a command is a method of making replicas, whatever its name. */
  private static void finish(Section section, Findings findings) {
    // Spilo names the member here.
    section.mentions("name");
    // ScriptKeys reads these.
    List.of("callbacks", "pre_promote", "before_stop").forEach(section::mentions);
    var methods = ReplicaMethodKeys.names(section);
    section.mentions(ReplicaMethodKeys.METHODS);
    section.mentions(ReplicaMethodKeys.OLDER);
    var values = section.object();
    for (var key : section.keys()) {
      if (!IgnoredKeys.POSTGRESQL.containsKey(key)
          && values.get(key) instanceof Map<?, ?> method
          && method.containsKey("command")) {
        section.mentions(key);
        if (!methods.contains(key)) {
          findings.unused(section.pathOf(key), IgnoredKeys.UNLISTED);
        } else if (Boolean.TRUE.equals(method.get("keep_data"))) {
          findings.unused(
              section.pathOf(key) + ".keep_data",
              "the old data directory is always moved aside, and the command starts with an empty"
                  + " one");
        }
      }
    }
    section.finish(IgnoredKeys.POSTGRESQL);
  }
}
