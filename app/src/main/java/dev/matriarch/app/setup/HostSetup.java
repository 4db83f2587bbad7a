package dev.matriarch.app.setup;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.Connection;
import dev.matriarch.app.cli.client.TargetCluster;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Plans all that root must do on the host of a member with PostgreSQL, apart from its own files.
 */
record HostSetup(HostPlan plan, AgentSettings settings) {

  /** The agent creates and renames directories beside the data directory. */
  void prepareDataDirectory() {
    requireNewHost();
    var parent = settings.postgresql().orElseThrow().dataDir().resolve("..").normalize();
    if (HostPlan.postgresCanWriteTo(parent)) {
      return;
    }
    if (!Files.isSymbolicLink(parent)
        && !Files.isRegularFile(parent)
        && HostPlan.names(parent).allMatch("lost+found"::equals)) {
      plan.announce(
          "%s will be a directory of user postgres. If it needs a volume, mount that first."
              .formatted(parent));
      plan.giveToPostgres(parent);
    } else {
      plan.leave(
          "user postgres cannot write to %s, the parent of the data directory. Change its owner."
              .formatted(parent));
    }
  }

  /** What an earlier cluster has left would take the place of the backup or its configuration. */
  private void requireNewHost() {
    var left =
        Stream.of(
                settings.cluster().dataDir().resolve("voter.json"),
                settings.postgresql().orElseThrow().dataDir().resolve("PG_VERSION"))
            .filter(Files::exists)
            .map(it -> String.valueOf(it.getParent()))
            .toList();
    if (settings.bootstrap().method() instanceof BootstrapMethod.FromBackup && !left.isEmpty()) {
      throw new CliFailure(
          "this host has an earlier cluster's files, which the agent would use instead of the backup; nothing was changed. Stop the agent, and move the content of %s away."
              .formatted(String.join(" and ", left)));
    }
  }

  /**
   * See {@link BackupSetup#prepare} and {@link PgBouncerSetup#prepare} for the last two arguments.
   */
  void prepareServices(DynamicSettings dynamic, boolean hasKeys, String pgBouncerFile) {
    var effective = EffectiveRouting.of(settings, dynamic);
    new PgBouncerSetup(plan, effective, dynamic).prepare(pgBouncerFile);
    new AddressSetup(plan).prepare(effective.virtualIps());
    new BackupSetup(plan, effective).prepare(dynamic, hasKeys);
  }

  /**
   * The running cluster's dynamic configuration, without invalid values. A host whose agent has
   * never run falls back to {@code bootstrap.dcs}.
   *
   * @param file names the agents
   */
  Optional<DynamicSettings> dynamic(Path file, CommandSpec command) {
    try (var agents = TargetCluster.agents(new Connection(Optional.of(file), List.of()), command)) {
      var _ = TargetCluster.cluster(agents, List.of(settings.scope()));
      var refusal = agents.configRefusal();
      if (refusal.isPresent()) {
        plan.leave(
            "backups, PgBouncer and the virtual IP were not checked, because the cluster refused the login (%s). Start the agent, which joins and receives any rotated password."
                .formatted(refusal.get()));
        return Optional.empty();
      }
      return Optional.of(
          DynamicSettingsReader.read(TargetCluster.settings(agents, List.of(settings.scope())))
              .settings());
    } catch (CliFailure e) {
      if (Files.exists(AgentDirectory.control(settings.cluster().dataDir()))) {
        plan.leave("backups, PgBouncer and the virtual IP were not checked: " + e.getMessage());
        return Optional.empty();
      }
      command
          .commandLine()
          .getOut()
          .println("No running cluster was found; using the settings in bootstrap.dcs.");
      return Optional.of(DynamicSettingsReader.read(settings.bootstrap().dcs()).settings());
    }
  }
}
