package dev.matriarch.protocol.settings;

import java.time.Duration;
import java.util.Optional;

/**
 * The {@code backup} section of the dynamic configuration.
 *
 * @param stanza of pgBackRest
 * @param maxAge the age at which the last good backup is overdue
 * @param repository present if the agents configure pgBackRest
 * @param overwritesReplicas whether an automatic reinitialization may be a delta restore
 * @param restoresReplicas whether a backup is restored instead of a clone, where that is possible
 */
public record BackupSettings(
    String stanza,
    Duration maxAge,
    Optional<Repository> repository,
    boolean overwritesReplicas,
    boolean restoresReplicas) {
  public BackupSettings(String stanza, Duration maxAge, Optional<Repository> repository) {
    this(stanza, maxAge, repository, false, false);
  }

  /** For a pgBackRest that the operator configures. */
  public BackupSettings(String stanza, Duration maxAge) {
    this(stanza, maxAge, Optional.empty());
  }

  public boolean isEncrypted() {
    return repository.filter(Repository::isEncrypted).isPresent();
  }

  /**
   * Where backups and WAL are stored.
   *
   * @param path a directory of each host, or of the bucket
   * @param retention the number of full backups to keep
   * @param isEncrypted with the key that each host has
   */
  public record Repository(
      String path, Optional<Bucket> bucket, int retention, boolean isEncrypted) {}

  /**
   * An S3 bucket. Its keys are on the hosts.
   *
   * @param endpoint {@code HOST} or {@code HOST:PORT}; empty for Amazon's
   */
  public record Bucket(String name, String region, Optional<String> endpoint) {}
}
