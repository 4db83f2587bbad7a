package dev.matriarch.upgrade;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ParameterTrial;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.replacement.StepFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tries the new version on this member, in a scratch cluster. */
record MemberCheck(PostgresHost host, UpgradePlan plan, NodeView view) {
  /** The rehearsal has the default version of each extension, which may lack some of them. */
  private static final String C_FUNCTIONS =
      """
      SELECT DISTINCT format('CREATE OR REPLACE FUNCTION pg_temp.trial() RETURNS void LANGUAGE c AS %L, %L;', probin, prosrc)
      FROM pg_proc WHERE oid >= 16384 AND probin IS NOT NULL
      """;

  /** The error names what is missing. */
  private static final String EXTENSIONS =
      """
      SELECT format('DO %L;', format(
        'BEGIN PERFORM FROM pg_available_extensions WHERE name = %1$L; IF NOT FOUND THEN RAISE ''the extension %% is not available'', %1$L; END IF; END',
        extname))
      FROM pg_extension
      """;

  List<String> problems(List<String> plugins) throws IOException, SQLException {
    if (PgVersion.majorOf(host.dataDir()).isEmpty() || host.resources().mark().isSet()) {
      return List.of("it was not checked, because it has no complete data. See `matriarch list`.");
    }
    var directories = UpgradeDirectories.of(host, plan.suffix());
    var problems = new ArrayList<>(directories.problems());
    var isWritable = problems.isEmpty();
    var self = view.self().node();
    if (!self.equals(plan.owner()) && !plan.linked().contains(self)) {
      CloneSpace.of(host.dataDir()).flatMap(CloneSpace::shortage).ifPresent(problems::add);
    } else {
      problems.addAll(CatalogSize.of(host).shortages(directories, self.equals(plan.owner())));
    }
    ConfLocation.of(host.settings()).obstacleToVersion(plan.to()).ifPresent(problems::add);
    try {
      var programs = Programs.of(host, plan.to());
      Stream.of("pg_upgrade", "pg_dumpall", "psql", "vacuumdb")
          .map(programs::path)
          .filter(it -> !Files.isExecutable(Path.of(it)))
          .forEach(it -> problems.add(it + " is missing. Install it."));
      if (isWritable) {
        var work = directories.createDirectory(directories.work());
        problems.addAll(ofSettings(programs, directories));
        var scratch = new ScratchCluster(programs, ServerFacts.of(host), work.resolve("new"), work);
        scratch.create(Optional.empty());
        ofPgBackRest(scratch).ifPresent(problems::add);
        problems.addAll(ofLibraries(scratch, directories));
        problems.addAll(ofPlugins(scratch, directories, plugins));
        problems.addAll(new AuthenticationTrial(scratch).problems());
      }
    } catch (StepFailure e) {
      problems.add(StepFailure.reason(e));
    }
    return List.copyOf(problems);
  }

  private List<String> ofSettings(Programs programs, UpgradeDirectories directories)
      throws IOException, SQLException {
    var binaries = programs.tools().binaries();
    var problems = new ArrayList<String>();
    var managed =
        EffectiveParameters.of(
            view.settings(), host.settings(), host.agent().scope(), binaries.version().traits());
    new SubscriptionCheck(host, plan).shortage(managed).ifPresent(problems::add);
    new ParameterTrial(binaries)
        .refused(managed)
        .orElse(List.of())
        .forEach(it ->
            problems.add(
                "PostgreSQL %d rejects postgresql.parameters.%s: %s"
                    .formatted(plan.to(), it.name(), it.reason())));
    var includes =
        Stream.of(
                new PgConf(ConfLocation.of(host.settings()), binaries.version()).own(),
                host.dataDir().resolve("postgresql.auto.conf"))
            .map(it -> "include_if_exists %s\n".formatted(ParameterText.quote(it.toString())))
            .collect(Collectors.joining());
    var work = directories.work();
    directories.createFile(work.resolve("postgresql.conf"), stream(includes));
    try {
      var _ =
          programs.run(
              work,
              "postgres",
              List.of(
                  "-C",
                  "port",
                  "-D",
                  work.toString(),
                  "-c",
                  "log_line_prefix=",
                  "-c",
                  "log_destination=stderr"));
    } catch (StepFailure e) {
      var said = StepFailure.reason(e);
      var lines =
          Pattern.compile("LOG: +(.*)").matcher(said).results().map(it -> it.group(1)).toList();
      (lines.isEmpty() ? List.of(said) : lines)
          .forEach(it ->
              problems.add("PostgreSQL %d rejects the configuration: %s".formatted(plan.to(), it)));
    }
    return problems;
  }

  static List<String> ofLibraries(ScratchCluster scratch, UpgradeDirectories directories)
      throws IOException, SQLException {
    var programs = scratch.programs();
    var script = scratch.work().resolve("libraries.sql");
    var commands =
        ServerFacts.queryAllDatabases(programs.host(), C_FUNCTIONS + " UNION " + EXTENSIONS);
    directories.createFile(script, stream(String.join("\n", commands)));
    return scratch.runScript(script).stream()
        .map(it ->
            "PostgreSQL %d: %s. Install the extension, update it with ALTER EXTENSION, or drop it."
                .formatted(programs.major(), it))
        .toList();
  }

  static List<String> ofPlugins(
      ScratchCluster scratch, UpgradeDirectories directories, List<String> plugins)
      throws IOException {
    var problems = new ArrayList<String>();
    for (var plugin : plugins) {
      var script = scratch.work().resolve("plugin.sql");
      directories.createFile(
          script,
          stream(
              "SELECT pg_create_logical_replication_slot('trial', '%s', true);"
                  .formatted(plugin.replace("'", "''"))));
      for (var error : scratch.runScript(script)) {
        problems.add(
            "PostgreSQL %d cannot use the output plugin %s: %s. Install it and list it in output_plugin_libraries, or drop its slots."
                .formatted(scratch.programs().major(), plugin, error));
      }
    }
    return problems;
  }

  /**
   * A version that does not know the new PostgreSQL would archive nothing, and the disk would fill.
   */
  private Optional<String> ofPgBackRest(ScratchCluster scratch) throws SQLException {
    if (view.settings().backup().isEmpty()
        && !ServerFacts.query(host, "SHOW archive_command").getFirst().contains("pgbackrest")) {
      return Optional.empty();
    }
    var work = scratch.work();
    var argv =
        List.of(
            "pgbackrest",
            "--no-config",
            "--stanza=check",
            "--no-online",
            "--pg1-path=" + scratch.directory(),
            "--repo1-path=" + work.resolve("repository"),
            "--lock-path=" + work.resolve("lock"),
            "--log-level-file=off",
            "--log-level-console=off",
            "--log-level-stderr=error",
            "stanza-create");
    var result = scratch.programs().command(work, argv).run(PostgresHost.LOCAL_WORK);
    return PgCommand.of(Optional.empty(), argv).outcome(result)
            instanceof Outcome.Failed(var reason)
        ? Optional.of(
            "pgBackRest does not work with PostgreSQL %d. Upgrade it first (%s)."
                .formatted(plan.to(), reason.lines().findFirst().orElse("")))
        : Optional.empty();
  }

  private static InputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
  }
}
