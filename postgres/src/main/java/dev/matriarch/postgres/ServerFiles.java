package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.HostSizing;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.RuntimeDirectories;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.DataDirectoryMode;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** Writes PostgreSQL's configuration, access rules and passwords together. */
record ServerFiles(
    AgentSettings agent,
    PostgresSettings settings,
    ServerParameters parameters,
    AccessRules access) {

  /** Writes them all; they take effect with the next start or reload. */
  Outcome write(Tools tools, DynamicSettings dynamic, PgConf.ServerRole role, boolean isNew) {
    new HostSizing(agent, dynamic).refresh();
    return write(tools, dynamic, parameters.of(tools, dynamic, role), role, isNew);
  }

  /** As {@code write}, for a running standby whose new upstream is just starting a timeline. */
  Outcome writeToBegin(Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var values = parameters.of(tools, dynamic, role);
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    if (!conf.isOperators(PgConf.WAL_INIT_ZERO) && !values.containsKey(PgConf.WAL_INIT_ZERO)) {
      values.put(PgConf.WAL_INIT_ZERO, "off");
      values.put(LoadedFiles.SKIPS_ZERO_FILL, "on");
    }
    return write(tools, dynamic, values, role, false);
  }

  private Outcome write(
      Tools tools,
      DynamicSettings dynamic,
      SortedMap<String, String> values,
      PgConf.ServerRole role,
      boolean isNew) {
    new DataDirectoryMode(settings.dataDir()).restrict(tools.user());
    var passwords = writePasswords();
    if (passwords instanceof Outcome.Failed) {
      return passwords;
    }
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var own = parameters.ofRole(role, dynamic);
    var written = conf.write(values, role);
    // As in Patroni, postgresql.pg_hba replaces the file and bootstrap.pg_hba extends it.
    var extended = isNew && own.hba().isEmpty() ? conf.extendHba(access.firstHba()) : written;
    var rules = access.write(tools, conf, own, Optional.empty());
    return failure(List.of(written, extended))
        .or(() -> failure(rules))
        .orElse(new Outcome.Done("configured"));
  }

  /**
   * Gives a running standby the primary's settings, and keeps its sources of WAL and its
   * synchronous standbys. The postmaster handles this reload before the request to promote, which
   * comes later and which it has to pass on, so every login on the primary sees the new files.
   */
  Outcome preparePromotion(Tools tools, DynamicSettings dynamic) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    var primary = new PgConf.ServerRole.Primary();
    var own = parameters.ofRole(primary, dynamic);
    var names = new HashSet<>(settings.serverKeys().over(dynamic.serverKeys()).parameterNames());
    names.addAll(conf.hostsFile(own.local().serverKeys().linesOf(ServerKeys.HOSTS)).keySet());
    if (parameters.syncSetting().isManaged()) {
      names.remove(SyncSettingFile.PARAMETER);
    }
    return failure(List.of(conf.update(names, parameters.of(tools, dynamic, primary))))
        .or(() ->
            failure(access.write(tools, conf, own, Optional.of(PgConnection.local(settings)))))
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
    var written = conf.configure(parameters.of(tools, dynamic, role));
    var rules =
        access.write(
            tools,
            conf,
            parameters.ofRole(role, dynamic),
            Optional.of(PgConnection.local(settings)));
    return failure(List.of(written))
        .or(() -> failure(rules))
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
    return written instanceof PgConf.Result.Written
        && !ServerParameters.restoreCommand(tools, conf).inForce().isEmpty();
  }

  /** See {@link RuntimeDirectories}. */
  void createDirectories(Tools tools, DynamicSettings dynamic) {
    var conf = new PgConf(ConfLocation.of(settings), tools.binaries().version());
    new RuntimeDirectories(tools.binaries(), tools.user(), conf)
        .create(parameters.configured(tools, dynamic));
  }

  /** See {@link AccessRules#lockouts}. */
  List<String> lockouts(Tools tools, DynamicSettings dynamic) {
    return access.lockouts(tools, dynamic, parameters.current(dynamic));
  }
}
