package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.CrashSyncMethod;
import dev.matriarch.postgres.conf.HostSizing;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.RepositoryFeed;
import dev.matriarch.postgres.conf.RestoreCommandSetting;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.conf.StandbyLimits;
import dev.matriarch.postgres.conf.StatementLogging;
import dev.matriarch.postgres.conf.SynchronizedSlots;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ParameterTrial;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.sync.SyncSettingWriter;
import dev.matriarch.postgres.sync.SyncVersions;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.settings.SettingsRole;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parameters that the agent gives PostgreSQL: the configured ones, and those of its role.
 *
 * @param standbyRole whose settings apply unless the server is a primary
 */
record ServerParameters(
    AgentSettings agent,
    PostgresSettings settings,
    SyncSettingWriter syncSetting,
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

  private static final Logger LOG = LoggerFactory.getLogger(ServerParameters.class);

  RoleSettings ofRole(PgConf.ServerRole role, DynamicSettings dynamic) {
    var isPrimary = role instanceof PgConf.ServerRole.Primary;
    return RoleSettings.of(isPrimary ? SettingsRole.PRIMARY : standbyRole, dynamic, settings);
  }

  RoleSettings current(DynamicSettings dynamic) {
    var isPrimary = Files.notExists(settings.dataDir().resolve(PgStart.STANDBY_SIGNAL));
    return RoleSettings.of(isPrimary ? SettingsRole.PRIMARY : standbyRole, dynamic, settings);
  }

  /**
   * The parameters that the operator's own configuration must not override. A standby gets its
   * primary's higher limits only here: the file keeps the configured ones, so a restart shows as
   * pending.
   */
  SortedMap<String, String> onCommandLine(
      Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var parameters = new TreeMap<>(of(tools, dynamic, role));
    parameters.keySet().retainAll(ON_COMMAND_LINE);
    return !(role instanceof PgConf.ServerRole.Primary)
            && ControlData.read(tools.binaries(), tools.user(), settings.dataDir())
                instanceof ControlData.Reading.Read(var control)
        ? StandbyLimits.raised(parameters, control)
        : parameters;
  }

  SortedMap<String, String> of(Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var version = tools.binaries().version();
    var own = ofRole(role, dynamic);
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
    StatementLogging.defaults(conf.place()).forEach(parameters::putIfAbsent);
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
        var asked = restoreCommand(tools, conf);
        if (!parameters.containsKey(PgConf.RESTORE_COMMAND) && asked.mayBeOperators()) {
          var command = asked.operators();
          // An empty result may mean that the lookup failed. In synchronous mode it is written
          // anyway, to override any unrestricted command.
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

  static SettingLookup restoreCommand(Tools tools, PgConf conf) {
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
}
