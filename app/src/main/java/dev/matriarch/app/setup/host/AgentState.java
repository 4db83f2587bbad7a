package dev.matriarch.app.setup.host;

import dev.matriarch.actors.certificate.LedgerFile;
import dev.matriarch.app.agent.MemberMarker;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.FileInUseException;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.section.VoterFile;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.file.AgentDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What an agent has left on this host.
 *
 * @param directory {@code cluster.data_dir}
 * @param dataDir PostgreSQL's; empty on a witness
 */
public record AgentState(Path directory, Optional<Path> dataDir, boolean usesEtcd) {
  /** The {@code StateDirectory} of the service. */
  private static final Path OF_SERVICE = Path.of("/var/lib/matriarch");

  public static AgentState of(AgentSettings settings) {
    return new AgentState(
        settings.cluster().dataDir(),
        settings.postgresql().map(PostgresSettings::dataDir),
        settings.store().isPresent());
  }

  public Path voterFile() {
    return directory.resolve(VoterFile.NAME);
  }

  /**
   * Whether the agent has been part of a cluster; true in doubt. With etcd, no file tells an agent
   * that has joined from one that has only run.
   */
  public boolean hasJoined() {
    return hasJoined(OF_SERVICE);
  }

  boolean hasJoined(Path stateDirectory) {
    if (!Files.notExists(voterFile())) {
      return VoterFile.in(directory).filter(it -> it.voters().isEmpty()).isEmpty();
    }
    if (Files.notExists(AgentDirectory.control(directory))) {
      // Its volume may not be mounted.
      return MemberMarker.isIn(stateDirectory, directory);
    }
    return usesEtcd || dataDir.filter(it -> Files.exists(it.resolve("PG_VERSION"))).isPresent();
  }

  /**
   * Renames the voter state file, and returns its new path.
   *
   * @throws CliFailure if the agent is running
   */
  public Path moveVoterFileAside() {
    try (var _ = new FileDisk().lock(voterFile())) {
      return moveAside(voterFile());
    } catch (FileInUseException _) {
      throw new CliFailure(
          "the agent is running. Stop it first with `systemctl stop matriarch`, or stop its"
              + " container.");
    } catch (IOException e) {
      throw new CliFailure("could not lock %s: %s".formatted(voterFile(), FileFailure.reason(e)));
    }
  }

  /**
   * Renames the files that name the member. Another one could not vote, and would make the cluster
   * wait for this one in each revocation.
   *
   * @throws CliFailure as {@link #moveVoterFileAside}
   */
  public void moveIdentityAside() {
    if (Files.exists(voterFile())) {
      moveVoterFileAside();
    }
    if (Files.exists(ledger())) {
      moveAside(ledger());
    }
  }

  public Path ledger() {
    return new LedgerFile(directory).path();
  }

  /**
   * Renames all that a later agent would take for its own cluster's. The files of PostgreSQL,
   * PgBouncer and pgBackRest stay.
   *
   * @throws CliFailure as {@link #moveVoterFileAside}
   */
  public void moveMembershipAside() {
    moveIdentityAside();
    Stream.of(
            "control",
            "left-store",
            "members.json",
            "operators.json",
            "passwords.json",
            "paused-for-restart",
            "restapi-tls")
        .map(directory::resolve)
        .filter(Files::exists)
        .forEach(this::moveAside);
  }

  /**
   * The agent of an adoption would apply an earlier cluster's record to the running server.
   *
   * @throws CliFailure if there is such a record
   */
  public void requireNoRecord() {
    if (Files.exists(voterFile()) && hasJoined()) {
      throw new CliFailure(
          "this host has the state of an earlier cluster, which the agent would use instead of the adoption; nothing was changed. If that cluster has ended, stop its agent, and move %s away."
              .formatted(voterFile()));
    }
  }

  private Path moveAside(Path file) {
    var kept = keptAs(file);
    try (var open = RootAccess.directory(directory)) {
      open.move(file.getFileName(), open, kept.getFileName());
      return kept;
    } catch (IOException e) {
      throw new CliFailure("could not rename %s: %s".formatted(file, FileFailure.reason(e)));
    }
  }

  /** An unused name for a file that is replaced: its own, with the time. */
  public static Path keptAs(Path file) {
    for (var time = Instant.now().getEpochSecond(); ; time++) {
      var kept = file.resolveSibling(file.getFileName() + "." + time);
      if (!Files.exists(kept)) {
        return kept;
      }
    }
  }
}
