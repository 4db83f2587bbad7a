package dev.matriarch.app.setup.install;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.host.AgentState;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PgBackRestSupport;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Plans all that root must do on the host of a member with PostgreSQL, apart from its own files.
 */
record HostSetup(HostPlan plan, AgentSettings settings) {

  void prepareDataDirectory() {
    requireNewHost();
    var postgres = settings.postgresql().orElseThrow();
    prepareParent("data", postgres.dataDir());
    postgres.walDir().ifPresent(it -> prepareWalDirectory(it, postgres.dataDir()));
  }

  private void prepareWalDirectory(Path walDir, Path dataDir) {
    if (Files.notExists(dataDir.resolve("PG_VERSION"))
        && DirectoryEntries.names(walDir).count() > 0) {
      plan.leave(WalLocation.notEmpty(walDir));
    }
    prepareParent("WAL", walDir);
  }

  /** The agent creates and renames directories beside this one. */
  private void prepareParent(String kind, Path directory) {
    var parent = directory.resolve("..").normalize();
    if (HostPlan.postgresCanWriteTo(parent)) {
      return;
    }
    if (!Files.isSymbolicLink(parent)
        && !Files.isRegularFile(parent)
        && DirectoryEntries.names(parent).allMatch("lost+found"::equals)) {
      plan.announce(
          "%s will be a directory of user postgres. If it needs a volume, mount that first."
              .formatted(parent));
      plan.giveToPostgres(parent);
    } else {
      plan.leave(
          "user postgres cannot write to %s, the parent of the %s directory. Change its owner."
              .formatted(parent, kind));
    }
  }

  /** What an earlier cluster has left would take the place of the backup or its configuration. */
  private void requireNewHost() {
    var state = AgentState.of(settings);
    var left =
        Stream.concat(
                Stream.of(state.voterFile()).filter(_ -> state.hasJoined()),
                state.dataDir().map(it -> it.resolve("PG_VERSION")).stream())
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
   * Why this host could not run the cluster's data.
   *
   * @param ofCluster the leader's major version, if it is known
   */
  Optional<String> refusal(Optional<Integer> ofCluster, Optional<DynamicSettings> dynamic) {
    var own = settings.postgresql().orElseThrow();
    var data = HostPlan.textOf(own.dataDir().resolve("PG_VERSION")).strip();
    var major =
        ofCluster.or(
            () -> Optional.of(data).filter(it -> it.matches("\\d{1,3}")).map(Integer::valueOf));
    if (major.isPresent()
        && PgBinaries.find(own.binDir(), major) instanceof PgBinaries.Search.Missing(var reason)) {
      return Optional.of(
          "the cluster's data needs PostgreSQL %d: %s".formatted(major.get(), reason));
    }
    return dynamic.flatMap(it -> PgBackRestSupport.refusal(settings, it, major));
  }

  /**
   * See {@link BackupSetup#prepare} and {@link PgBouncerSetup#prepare} for the last three
   * arguments.
   */
  void prepareServices(
      DynamicSettings dynamic, boolean hasKeys, String pgBouncerFile, boolean replacesMember) {
    var effective = EffectiveRouting.of(settings, dynamic);
    new PgBouncerSetup(plan, effective, dynamic).prepare(pgBouncerFile, replacesMember);
    new AddressSetup(plan).prepare(effective.virtualIps());
    new BackupSetup(plan, effective).prepare(dynamic, hasKeys);
  }
}
