package dev.matriarch.actors.backup;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.ShellProgram;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.BackupReport;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Optional;

/** Finds out whether this member could archive WAL as the primary. No method blocks. */
public final class ArchiveAccessWatch {

  private static final Duration READ_KEY_EVERY = Duration.ofSeconds(1);

  private final PostgresHost host;
  private final RepeatedCheck<String> program;
  private final RepeatedCheck<SharedRepository> repository;
  private volatile Optional<String> keyFingerprint = Optional.empty();
  private Optional<Thread> keyReader = Optional.empty();
  private Duration readKeyAt = Duration.ZERO;

  public ArchiveAccessWatch(PostgresHost host) {
    this.host = host;
    program =
        new RepeatedCheck<>(
            "archive-program",
            it -> ShellProgram.missing(it, OsUser.of(host.dataDir()).switchTo()));
    repository = new RepeatedCheck<>("archive-access", it -> it.problemOn(host));
  }

  /** Worded to follow the member's name. */
  public Optional<String> failure() {
    return program
        .failure()
        .map("archive_command runs %s, which is missing or not executable"::formatted)
        .or(() ->
            repository
                .failure()
                .map(
                    "%s. Compare its pgBackRest configuration and mounts with the leader's"
                        ::formatted))
        .map("cannot archive WAL: "::concat);
  }

  public Optional<String> keyFingerprint() {
    return keyFingerprint;
  }

  /** Called after each decision. The last results stand while PostgreSQL or the leader is away. */
  public void look(NodeState node, Duration now) {
    if (now.compareTo(readKeyAt) >= 0 && keyReader.filter(Thread::isAlive).isEmpty()) {
      readKeyAt = now.plus(READ_KEY_EVERY);
      keyReader =
          Optional.of(
              Thread.ofPlatform()
                  .daemon()
                  .name("backup-key")
                  .start(() -> keyFingerprint = BackupKey.installed().map(BackupKey::fingerprint)));
    }
    var isCalm =
        node.leaderStatus().filter(MemberStatus::ready).isPresent()
            && node.postgres().status().isPresent();
    if (!Quantity.truth(parameter(node, "archive_mode").orElse("off")).orElse(true)
        || parameter(node, "archive_library").isPresent()) {
      program.reset();
    } else if (isCalm) {
      program.look(parameter(node, "archive_command").orElse(""), now);
    }

    var settings = node.dynamic().backup().filter(_ -> !node.holdsLease());
    var ofLeader =
        node.leaderStatus().flatMap(MemberStatus::backup).flatMap(BackupReport::repository);
    var identifier = node.record().flatMap(ClusterRecord::systemIdentifier);
    // A repository that the leader cannot use either says nothing about this member.
    if (settings.isEmpty() || ofLeader.flatMap(BackupReport.Repository::error).isPresent()) {
      repository.reset();
    } else if (isCalm && ofLeader.isPresent() && identifier.isPresent()) {
      repository.look(
          new SharedRepository(settings.get().stanza(), identifier.get(), ofLeader.get().last()),
          now);
    }
  }

  private Optional<String> parameter(NodeState node, String name) {
    return Optional.ofNullable(host.settings().parameters().get(name))
        .or(() -> Optional.ofNullable(node.dynamic().parameters().get(name)))
        .filter(it -> !it.isBlank());
  }

  public void close() {
    program.reset();
    repository.reset();
  }
}
