package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.conf.AgentHbaLines;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.CrashSyncMethod;
import dev.matriarch.postgres.conf.HbaDefaults;
import dev.matriarch.postgres.conf.HostSizing;
import dev.matriarch.postgres.conf.MemberAddresses;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.postgres.conf.RepositoryFeed;
import dev.matriarch.postgres.conf.RestoreCommandSetting;
import dev.matriarch.postgres.conf.RuntimeDirectories;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.conf.StandbyLimits;
import dev.matriarch.postgres.conf.SynchronizedSlots;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.DataDirectoryMode;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ParameterTrial;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.sync.SyncSettingWriter;
import dev.matriarch.postgres.sync.SyncVersions;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.settings.SettingsRole;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the agent writes for PostgreSQL: configuration, access rules and passwords.
 *
 * @param standbyRole whose settings apply unless the server is a primary
 */
public record ServerFiles(
    AgentSettings agent,
    PostgresSettings settings,
    SyncSettingWriter syncSetting,
    MemberAddresses members,
    Optional<RepositoryFeed> feed,
    UnarchivedWal unarchived,
    long revision,
    SettingsRole standbyRole) {
  private static final Set<String> ON_COMMAND_LINE =
      Set.of(
          "listen_addresses",
          "port",
          "cluster_name",
          "wal_level",
          "hot_standby",
          "max_connections",
          "max_wal_senders",
          "max_prepared_transactions",
          "max_locks_per_transaction",
          "track_commit_timestamp",
          "max_replication_slots",
          "max_worker_processes",
          "wal_log_hints");

  private static final Logger LOG = LoggerFactory.getLogger(ServerFiles.class);

  /** Writes them all; they take effect with the next start or reload. */
  Outcome write(Tools tools, DynamicSettings dynamic, PgConf.ServerRole role, boolean isNew) {
    new HostSizing(agent, dynamic).refresh();
    return write(tools, dynamic, parameters(tools, dynamic, role), role, isNew);
  }

  /** As {@code write}, for a running standby whose new upstream is just starting a timeline. */
  Outcome writeToBegin(Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var parameters = parameters(tools, dynamic, role);
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    if (!conf.isOperators(PgConf.WAL_INIT_ZERO) && !parameters.containsKey(PgConf.WAL_INIT_ZERO)) {
      parameters.put(PgConf.WAL_INIT_ZERO, "off");
      parameters.put(LoadedFiles.SKIPS_ZERO_FILL, "on");
    }
    return write(tools, dynamic, parameters, role, false);
  }

  private Outcome write(
      Tools tools,
      DynamicSettings dynamic,
      SortedMap<String, String> parameters,
      PgConf.ServerRole role,
      boolean isNew) {
    new DataDirectoryMode(settings.dataDir()).restrict(tools.user());
    var passwords = writePasswords();
    if (passwords instanceof Outcome.Failed) {
      return passwords;
    }
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var own = of(role, dynamic);
    var written = conf.write(parameters, role);
    // As in Patroni, postgresql.pg_hba replaces the file and bootstrap.pg_hba extends it.
    var extended = isNew && own.hba().isEmpty() ? conf.extendHba(firstHba()) : written;
    var access = writeAccess(tools, conf, own, Optional.empty());
    return failure(List.of(written, extended))
        .or(() -> access)
        .orElse(new Outcome.Done("configured"));
  }

  private RoleSettings of(PgConf.ServerRole role, DynamicSettings dynamic) {
    var isPrimary = role instanceof PgConf.ServerRole.Primary;
    return RoleSettings.of(isPrimary ? SettingsRole.PRIMARY : standbyRole, dynamic, settings);
  }

  RoleSettings current(DynamicSettings dynamic) {
    var isPrimary = Files.notExists(settings.dataDir().resolve(PgStart.STANDBY_SIGNAL));
    return RoleSettings.of(isPrimary ? SettingsRole.PRIMARY : standbyRole, dynamic, settings);
  }

  /**
   * Writes the files that decide on logins, and returns the first failure.
   *
   * @param server checks a new {@code pg_hba.conf}; empty: it does not run
   */
  private Optional<Outcome> writeAccess(
      Tools tools, PgConf conf, RoleSettings own, Optional<PgConnection> server) {
    var keys = own.local().serverKeys();
    return failure(
        List.of(
            conf.writeHba(own.hba(), needs(tools, conf, own), server),
            conf.writeIdent(keys.linesOf(ServerKeys.IDENT)),
            conf.writeHosts(keys.linesOf(ServerKeys.HOSTS)),
            conf.keepCopies()));
  }

  /**
   * Gives a running standby the primary's settings, and keeps its sources of WAL and its
   * synchronous standbys. The postmaster handles this reload before the request to promote, which
   * comes later and which it has to pass on, so every login on the primary sees the new files.
   */
  Outcome preparePromotion(Tools tools, DynamicSettings dynamic) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var primary = new PgConf.ServerRole.Primary();
    var own = of(primary, dynamic);
    var names = new HashSet<>(settings.serverKeys().over(dynamic.serverKeys()).parameterNames());
    names.addAll(conf.hostsFile(own.local().serverKeys().linesOf(ServerKeys.HOSTS)).keySet());
    if (syncSetting.isManaged()) {
      names.remove(SyncSettingFile.PARAMETER);
    }
    return failure(List.of(conf.update(names, parameters(tools, dynamic, primary))))
        .or(() -> writeAccess(tools, conf, own, Optional.of(PgConnection.local(settings))))
        .orElseGet(new PgReload(settings.dataDir())::run);
  }

  private static Optional<Outcome> failure(List<PgConf.Result> results) {
    for (var result : results) {
      if (result instanceof PgConf.Result.NotWritten(var reason)) {
        return Optional.of(new Outcome.Failed(reason));
      }
    }
    return Optional.empty();
  }

  private Outcome writePasswords() {
    return PgPass.write(settings);
  }

  /** Writes the files of a running server, and reloads it. */
  Outcome configure(Tools tools, DynamicSettings dynamic, RestoreLimit limit) {
    if (writePasswords() instanceof Outcome.Failed failed) {
      return failed;
    }
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    new HostSizing(agent, dynamic).refresh();
    var role =
        conf.isStandby()
            ? new PgConf.ServerRole.StandbyOf(Optional.empty(), Optional.empty(), limit)
            : new PgConf.ServerRole.Primary();
    var written = conf.configure(parameters(tools, dynamic, role));
    var access =
        writeAccess(tools, conf, of(role, dynamic), Optional.of(PgConnection.local(settings)));
    return failure(List.of(written))
        .or(() -> access)
        .orElseGet(new PgReload(settings.dataDir())::run);
  }

  /**
   * Puts back the {@code restore_command} that a fence has removed, because pg_rewind reads it from
   * the server's configuration.
   *
   * @return whether a command is configured
   */
  boolean openArchive(Tools tools, DynamicSettings dynamic) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var command =
        EffectiveParameters.of(dynamic, settings, agent.scope()).get(PgConf.RESTORE_COMMAND);
    var written =
        command == null
            ? conf.unset(PgConf.RESTORE_COMMAND)
            : conf.set(PgConf.RESTORE_COMMAND, command);
    return written instanceof PgConf.Result.Written && !asked(tools, conf).inForce().isEmpty();
  }

  /** See {@link RuntimeDirectories}. */
  void createDirectories(Tools tools, DynamicSettings dynamic) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    new RuntimeDirectories(tools.binaries(), tools.user(), conf).create(configured(tools, dynamic));
  }

  /**
   * The parameters that the operator's own configuration must not override. A standby gets its
   * primary's higher limits only here: the file keeps the configured ones, so a restart shows as
   * pending.
   */
  SortedMap<String, String> onCommandLine(
      Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var parameters = new TreeMap<>(parameters(tools, dynamic, role));
    parameters.keySet().retainAll(ON_COMMAND_LINE);
    return !(role instanceof PgConf.ServerRole.Primary)
            && ControlData.read(tools.binaries(), tools.user(), settings.dataDir())
                instanceof ControlData.Reading.Read(var control)
        ? StandbyLimits.raised(parameters, control)
        : parameters;
  }

  SortedMap<String, String> parameters(
      Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var version = tools.binaries().version();
    var own = of(role, dynamic);
    var parameters = new TreeMap<>(accepted(tools, own));
    agent
        .cluster()
        .inPlaceOf(parameters.getOrDefault("ssl_cert_file", ""))
        .ifPresent(it -> {
          parameters.put("ssl_cert_file", it.toString());
          parameters.put("ssl_key_file", it.toString());
        });
    var conf = new PgConf(ConfLocation.of(settings), version);
    CrashSyncMethod.defaults(version)
        .forEach((name, value) -> {
          if (!conf.isOperators(name)) {
            parameters.putIfAbsent(name, value);
          }
        });
    syncSetting
        .forConfiguration()
        .ifPresent(it -> parameters.put(SyncSettingFile.PARAMETER, it.format()));
    new HostSizing(agent, dynamic).parameters().forEach(parameters::putIfAbsent);
    conf.hostsFile(own.local().serverKeys().linesOf(ServerKeys.HOSTS))
        .forEach(parameters::putIfAbsent);
    parameters.put(LoadedFiles.REVISION, Long.toString(revision));
    var keepsSegments = unarchived.mayHaveLinks();
    parameters.put(LoadedFiles.KEEPS_SEGMENTS, keepsSegments ? "on" : "off");
    if (keepsSegments) {
      parameters.put(UnarchivedWal.WAL_RECYCLE, "off");
    }
    if (holdsConsumers(dynamic, conf, parameters)) {
      parameters.put(SynchronizedSlots.PARAMETER, SynchronizedSlots.DERIVED);
    }
    return switch (role) {
      case PgConf.ServerRole.Primary _ -> parameters;
      case PgConf.ServerRole.Fenced _ -> cancelable(standby(tools, parameters, RestoreLimit.NONE));
      case PgConf.ServerRole.StandbyOf(_, _, var limit) -> {
        var asked = asked(tools, conf);
        if (!parameters.containsKey(PgConf.RESTORE_COMMAND) && asked.mayBeOperators()) {
          var command = asked.operators();
          // An empty result may mean that the lookup failed. In synchronous mode it is written
          // anyway, to
          // override any unrestricted command.
          if (!command.isEmpty() || limit.stopsAtForks()) {
            parameters.put(PgConf.RESTORE_COMMAND, command);
          }
        }
        var limited = standby(tools, parameters, limit);
        feed.filter(it -> it.range().timeline() == limit.timeline())
            .ifPresent(it -> limited.put(PgConf.RESTORE_COMMAND, it.command()));
        yield cancelable(limited);
      }
    };
  }

  private static boolean holdsConsumers(
      DynamicSettings dynamic, PgConf conf, Map<String, String> parameters) {
    return dynamic.slots().holdsConsumers()
        && dynamic.useSlots()
        && dynamic.synchronous().mode() != SyncMode.OFF
        && conf.version().traits().awaitsMissingSlots(conf.version().minor())
        && (dynamic.slots().overridesOperator()
            || !(parameters.containsKey(SynchronizedSlots.PARAMETER)
                || conf.isOperators(SynchronizedSlots.PARAMETER)));
  }

  private static SortedMap<String, String> cancelable(SortedMap<String, String> parameters) {
    parameters.computeIfPresent(
        PgConf.RESTORE_COMMAND, (_, it) -> ArchiveCommands.cancelableRestore(it));
    parameters.computeIfPresent(
        "recovery_end_command", (_, it) -> ArchiveCommands.cancelableEnd(it));
    return parameters;
  }

  private static SettingLookup asked(Tools tools, PgConf conf) {
    return new SettingLookup(tools.binaries(), tools.user(), conf, PgConf.RESTORE_COMMAND);
  }

  private SortedMap<String, String> standby(
      Tools tools, SortedMap<String, String> configured, RestoreLimit limit) {
    if (!(ControlData.read(tools.binaries(), tools.user(), settings.dataDir())
        instanceof ControlData.Reading.Read(var control))) {
      if (!limit.equals(RestoreLimit.NONE)) {
        configured.put(PgConf.RESTORE_COMMAND, ""); // the limit cannot be computed
      }
      return configured;
    }
    configured.computeIfPresent(
        PgConf.RESTORE_COMMAND,
        (_, it) -> {
          try {
            return RestoreCommandSetting.within(
                it,
                limit,
                control.newest().timeline(),
                control.walSegmentBytes(),
                settings.dataDir());
          } catch (IOException e) {
            LOG.warn(
                "could not write the limit for restore_command, so the WAL archive is not used: {}",
                e.getMessage());
            return "";
          }
        });
    return configured;
  }

  /** What this PostgreSQL would not start with. */
  List<ParameterTrial.Refusal> refused(Tools tools, DynamicSettings dynamic) {
    return new ParameterTrial(tools.binaries())
        .refused(configured(tools, dynamic))
        .orElse(List.of());
  }

  SortedMap<String, String> configured(Tools tools, DynamicSettings dynamic) {
    return configured(tools, current(dynamic));
  }

  private SortedMap<String, String> configured(Tools tools, RoleSettings own) {
    return EffectiveParameters.of(
        own.dynamic(), own.local(), agent.scope(), tools.binaries().version().traits());
  }

  /** Checks the settings against PostgreSQL's binaries before they apply, and logs any problems. */
  void tryOut(Tools tools, DynamicSettings dynamic) {
    tools.binaries().version().traits().untested().ifPresent(LOG::warn);
    SyncVersions.problem(tools.binaries().version(), dynamic).ifPresent(LOG::warn);
    var _ = accepted(tools, RoleSettings.of(SettingsRole.PRIMARY, dynamic, settings));
    var _ = accepted(tools, RoleSettings.of(standbyRole, dynamic, settings));
  }

  /** The configured parameters that PostgreSQL accepts; those added for the role need no check. */
  SortedMap<String, String> accepted(Tools tools, DynamicSettings dynamic) {
    return accepted(tools, current(dynamic));
  }

  private SortedMap<String, String> accepted(Tools tools, RoleSettings own) {
    return tools
        .accepted()
        .of(
            tools.binaries(),
            configured(tools, own),
            () -> ParameterText.read(ConfLocation.of(settings).main()));
  }

  private List<String> firstHba() {
    if (!agent.bootstrap().pgHba().isEmpty()) {
      return agent.bootstrap().pgHba();
    }
    var hosts = new TreeSet<String>();
    agent.cluster().members().values().forEach(it -> hosts.add(it.host()));
    hosts.add(settings.connectAddress().host());
    return HbaDefaults.lines(settings, hosts);
  }

  /**
   * How these settings would lock agents out, a sentence each. The dynamic {@code pg_hba} is
   * checked also if this member's file overrides it, because another member's may not.
   */
  List<String> lockouts(Tools tools, DynamicSettings dynamic) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var needs = needs(tools, conf, current(dynamic));
    return Stream.of(dynamic.pgHba(), settings.pgHba())
        .filter(it -> !it.isEmpty())
        .flatMap(it -> AgentHbaLines.of(it, needs).problems().stream())
        .distinct()
        .map("postgresql.pg_hba: "::concat)
        .toList();
  }

  private AgentHbaLines.Needs needs(Tools tools, PgConf conf, RoleSettings own) {
    var dynamic = own.dynamic();
    var parameters = EffectiveParameters.of(dynamic, own.local(), agent.scope());
    var roles = EffectiveLogins.of(agent, dynamic);
    var logins = new ArrayList<>(List.of(AgentHbaLines.Login.replication(roles.replication())));
    var rewinds = settings.rewind().orElse(settings.superuser());
    if ((settings.rewinds(dynamic) || dynamic.slots().copying().byFile())
        && (rewinds.password().isPresent() || !rewinds.tls().isEmpty())) {
      logins.add(AgentHbaLines.Login.sql(roles.rewind()));
    }
    if (conf.version().traits().copiesSlots()
        && Quantity.truth(parameters.getOrDefault("sync_replication_slots", "")).orElse(false)) {
      logins.add(AgentHbaLines.Login.sql(roles.replication()));
    }
    logins.addAll(new PoolerAccess(String.join("\n", own.hba()), settings).reservedLogins());
    var sockets =
        new SettingLookup(tools.binaries(), tools.user(), conf, "unix_socket_directories");
    var tls = new SettingLookup(tools.binaries(), tools.user(), conf, "ssl");
    return new AgentHbaLines.Needs(
        settings.superuser(),
        System.getProperty("user.name"),
        PgConnection.local(settings).clientAddresses(),
        logins,
        members.get(),
        // An abstract socket, whose name begins with @, is out of the agent's reach.
        once(() -> sockets.with(parameters).filter(it -> it.matches("\\s*(@.*)?")).isEmpty()),
        once(() -> tls.with(parameters).flatMap(Quantity::truth).orElse(false)));
  }

  private static BooleanSupplier once(BooleanSupplier slow) {
    var answer = new AtomicReference<Optional<Boolean>>(Optional.empty());
    return () ->
        answer.updateAndGet(it -> it.or(() -> Optional.of(slow.getAsBoolean()))).orElseThrow();
  }
}
