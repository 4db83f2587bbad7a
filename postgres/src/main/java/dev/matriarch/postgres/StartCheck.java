package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.HbaCheck;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.process.HbaTrial;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.StartTrial;
import dev.matriarch.postgres.sql.RestoredState;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds out, while the local PostgreSQL keeps running, whether it would fail to start, or refuse
 * settings.
 */
public record StartCheck(PostgresHost host) {

  private static final String SESSION_LIBRARIES = "session_preload_libraries";
  private static final String VALIDATORS = "oauth_validator_libraries";
  private static final String DEFAULT_ORIGINS = "10";

  /**
   * Why a restart would fail; empty if no reason is known. A host that cannot run a trial, as with
   * a full disk, must still be able to restart and to take over.
   */
  public Optional<String> ofRestart(DynamicSettings dynamic) {
    try {
      return tryRestart(dynamic);
    } catch (IOException _) {
      return invalidHba();
    }
  }

  /**
   * Why a restart would fail.
   *
   * @throws IOException if the trial has no verdict
   */
  public Optional<String> tryRestart(DynamicSettings dynamic) throws IOException {
    var failures =
        switch (host.resources().tools().find()) {
          case PostgresInstallation.Search.Missing(var reason) -> throw new IOException(reason);
          case PostgresInstallation.Search.Found(var tools) ->
              failures(tools, dynamic, RestoredState.of(host.local()));
        };
    return failures.stream().findFirst().or(this::invalidHba);
  }

  /**
   * Why a change of the dynamic configuration is refused. A failure that the change does not cause
   * is no reason: the change may be the repair.
   *
   * @throws IOException if the trial has no verdict
   */
  public Optional<String> ofChange(DynamicSettings before, DynamicSettings after)
      throws IOException {
    if (after.parameters().equals(before.parameters())
        || !(host.resources().tools().find()
            instanceof PostgresInstallation.Search.Found(var tools))) {
      return Optional.empty();
    }
    var failure = newFailure(tools, before, after);
    return failure.isPresent()
        ? failure.map("postgresql.parameters: PostgreSQL would not start: "::concat)
        : missingSessionLibrary(tools, before, after);
  }

  /** The server would start, and then refuse every login, the agent's too. */
  private Optional<String> missingSessionLibrary(
      Tools tools, DynamicSettings before, DynamicSettings after) throws IOException {
    var libraries = after.parameters().get(SESSION_LIBRARIES);
    if (libraries == null || libraries.equals(before.parameters().get(SESSION_LIBRARIES))) {
      return Optional.empty();
    }
    return trial(tools)
        .failure(new TreeMap<>(), Map.of("shared_preload_libraries", libraries))
        .filter(it -> it.contains("could not access file"))
        .map(it -> "postgresql.parameters.%s: %s".formatted(SESSION_LIBRARIES, it));
  }

  private Optional<String> newFailure(Tools tools, DynamicSettings before, DynamicSettings after)
      throws IOException {
    var state = RestoredState.of(host.local());
    var failures = failures(tools, after, state);
    var known = failures.isEmpty() ? failures : failures(tools, before, state);
    return failures.stream().filter(it -> !known.contains(it)).findFirst();
  }

  private List<String> failures(Tools tools, DynamicSettings dynamic, Optional<RestoredState> state)
      throws IOException {
    var role = new PgConf.ServerRole.Primary();
    var files = host.files();
    var parameters = files.parameters().of(tools, dynamic, role);
    var commandLine = files.parameters().onCommandLine(tools, dynamic, role);
    var all = new ArrayList<String>();
    trial(tools).failure(parameters, commandLine).ifPresent(all::add);
    state.ifPresent(it -> all.addAll(it.obstacles(limits(tools, parameters, commandLine))));
    return all;
  }

  /** From version 18, origins have a limit of their own, which any configuration file can set. */
  private Map<String, String> limits(
      Tools tools, Map<String, String> parameters, Map<String, String> commandLine) {
    var version = tools.binaries().version();
    var conf = new PgConf(ConfLocation.of(host.settings()), version);
    var limits = new TreeMap<>(commandLine);
    limits.computeIfAbsent(
        version.traits().originsLimit(),
        name ->
            new SettingLookup(tools.binaries(), tools.user(), conf, name)
                .with(parameters)
                .orElse(DEFAULT_ORIGINS));
    return limits;
  }

  StartTrial trial(Tools tools) {
    var configuration = ConfLocation.of(host.settings()).main();
    return new StartTrial(tools.binaries(), tools.user(), host.dataDir(), configuration);
  }

  /** A running server ignores a file that it cannot parse; one that starts does not. */
  Optional<String> invalidHba() {
    return HbaCheck.byServer(host.local())
        .flatMap(it -> it.stream().findFirst())
        .map(it -> it.in("pg_hba.conf"));
  }

  /**
   * Logs the parameters that PostgreSQL rejects, and the settings that its version does not
   * support.
   */
  public void tryParameters(DynamicSettings dynamic) {
    if (host.resources().tools().find() instanceof PostgresInstallation.Search.Found(var tools)) {
      host.parameters().tryOut(tools, dynamic);
    }
  }

  /** The changed parameters that PostgreSQL rejects, a sentence each. */
  public List<String> refused(DynamicSettings before, DynamicSettings after) {
    return host.resources().tools().found().stream()
        .flatMap(it -> host.parameters().refused(it, after).stream())
        .filter(it ->
            !Objects.equals(before.parameters().get(it.name()), after.parameters().get(it.name())))
        .map(it -> "postgresql.parameters.%s: %s".formatted(it.name(), it.reason()))
        .toList();
  }

  /** Why PostgreSQL would not load the changed {@code pg_hba}. */
  public Optional<String> ofHba(DynamicSettings before, DynamicSettings after) throws IOException {
    if (after.pgHba().isEmpty()
        || after.pgHba().equals(before.pgHba())
        || !host.settings().pgHba().isEmpty()
        || !(host.resources().tools().find()
            instanceof PostgresInstallation.Search.Found(var tools))) {
      return Optional.empty();
    }
    return hbaFailure(tools, after.pgHba(), after).map("postgresql.pg_hba: "::concat);
  }

  /** Why a promoted standby would keep its own access rules instead of loading the primary's. */
  Optional<String> ofPrimaryHba(DynamicSettings dynamic) {
    var lines = RoleSettings.of(SettingsRole.PRIMARY, dynamic, host.settings()).hba();
    if (lines.isEmpty()
        || lines.equals(host.parameters().current(dynamic).hba())
        || !(host.resources().tools().find()
            instanceof PostgresInstallation.Search.Found(var tools))) {
      return Optional.empty();
    }
    try {
      return hbaFailure(tools, lines, dynamic).map("the pg_hba of the primary: "::concat);
    } catch (IOException _) {
      // As for a restart, a trial without a verdict is no obstacle.
      return Optional.empty();
    }
  }

  private Optional<String> hbaFailure(Tools tools, List<String> lines, DynamicSettings dynamic)
      throws IOException {
    var place = ConfLocation.of(host.settings());
    var conf = new PgConf(place, tools.binaries().version());
    var validators =
        new SettingLookup(tools.binaries(), tools.user(), conf, VALIDATORS)
            .with(host.parameters().accepted(tools, dynamic))
            .filter(it -> !it.isEmpty());
    return new HbaTrial(tools.binaries(), tools.user(), host.dataDir(), place.directory())
        .failure(lines, validators.map(it -> Map.of(VALIDATORS, it)).orElse(Map.of()));
  }

  /** How a change of the settings would lock agents out, a sentence each. */
  public List<String> lockouts(DynamicSettings before, DynamicSettings after) {
    if (!(host.resources().tools().find()
        instanceof PostgresInstallation.Search.Found(var tools))) {
      return List.of();
    }
    // What was wrong before does not block a change of something else.
    var known = host.files().lockouts(tools, before);
    return host.files().lockouts(tools, after).stream().filter(it -> !known.contains(it)).toList();
  }
}
