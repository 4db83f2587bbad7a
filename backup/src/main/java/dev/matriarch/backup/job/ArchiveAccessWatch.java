package dev.matriarch.backup.job;

import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.backup.repository.InstalledPgBackRest;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.ShellProgram;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.SettingsRole;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.time.Duration;
import java.util.Optional;

/** Finds out whether this member could archive WAL as the primary. No method blocks. */
public final class ArchiveAccessWatch {

  private static final Duration EVERY = Duration.ofMinutes(1);
  private static final Duration READ_KEY_EVERY = Duration.ofSeconds(1);

  private final PostgresHost host;
  private final RepeatedCheck program;
  private final RepeatedCheck repository;
  private final RepeatedCheck key;
  private final RepeatedCheck version;
  private volatile Optional<String> pgBackRestVersion = Optional.empty();
  private volatile Optional<String> keyFingerprint = Optional.empty();

  public ArchiveAccessWatch(PostgresHost host, Problems problems) {
    this.host = host;
    program = new RepeatedCheck("find the program of archive_command", EVERY, problems);
    repository = RepeatedCheck.ofArchive("read the backup repository", EVERY, problems);
    key = new RepeatedCheck("read the backup key", READ_KEY_EVERY, problems);
    version = new RepeatedCheck("read the version of pgBackRest", EVERY, problems);
  }

  /** Worded to follow the member's name. */
  public Optional<String> failure() {
    return program
        .finding()
        .map("archive_command runs %s, which is missing or not executable"::formatted)
        .or(() ->
            repository
                .finding()
                .map(
                    "%s. Compare its pgBackRest configuration and mounts with the leader's"
                        ::formatted))
        .map("cannot archive WAL: "::concat);
  }

  public Optional<String> keyFingerprint() {
    return keyFingerprint;
  }

  public Optional<String> pgBackRestVersion() {
    return pgBackRestVersion;
  }

  /** Called after each decision. The last results stand while PostgreSQL or the leader is away. */
  public void look(NodeState node, Duration now) {
    key.run(now, () -> keyFingerprint = BackupKey.installed().map(BackupKey::fingerprint));
    if (node.dynamic().backup().isPresent()) {
      version.run(now, this::readVersion);
    }
    var isCalm =
        node.leaderStatus().filter(MemberStatus::ready).isPresent()
            && node.postgres().status().isPresent();
    if (!Quantity.truth(parameter(node, "archive_mode").orElse("off")).orElse(true)
        || parameter(node, "archive_library").isPresent()) {
      program.cancel();
    } else if (isCalm) {
      var command = parameter(node, "archive_command").orElse("");
      program.find(
          command, now, () -> ShellProgram.missing(command, OsUser.of(host.dataDir()).switchTo()));
    }

    var settings = node.dynamic().backup().filter(_ -> !node.holdsLease());
    var ofLeader =
        node.leaderStatus().flatMap(MemberStatus::backup).flatMap(BackupReport::repository);
    var identifier = node.record().flatMap(ClusterRecord::systemIdentifier);
    // A repository that the leader cannot use either says nothing about this member.
    if (settings.isEmpty() || ofLeader.flatMap(BackupReport.Repository::error).isPresent()) {
      repository.cancel();
    } else if (isCalm && ofLeader.isPresent() && identifier.isPresent()) {
      var shared =
          new SharedRepository(settings.get().stanza(), identifier.get(), ofLeader.get().last());
      repository.find(shared, now, () -> shared.problemOn(host));
    }
  }

  private void readVersion() {
    pgBackRestVersion =
        InstalledPgBackRest.version(OsUser.of(host.dataDir()).switchTo()).map(Object::toString);
  }

  private Optional<String> parameter(NodeState node, String name) {
    var primary = RoleSettings.of(SettingsRole.PRIMARY, node.dynamic(), host.settings());
    return Optional.ofNullable(primary.local().parameters().get(name))
        .or(() -> Optional.ofNullable(primary.dynamic().parameters().get(name)))
        .filter(it -> !it.isBlank());
  }

  public void close() {
    program.cancel();
    repository.cancel();
    version.cancel();
  }
}
