package dev.matriarch.backup.repository;

import com.fasterxml.jackson.core.JsonProcessingException;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.conf.RestoredFiles;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the leader of a timeline keeps beside its WAL, as JSON.
 *
 * @param began when the timeline began, in epoch milliseconds
 * @param config the dynamic configuration
 * @param parameters those of the leader's own file, which override the dynamic ones
 * @param hba the leader's {@code pg_hba.conf}; empty if it comes from the dynamic configuration
 * @param hosts of the members
 * @param rewind the name of that role, or ""
 * @param usesPeerLogin the agents do not know the superuser's password, which applications may use
 */
public record StoredConfiguration(
    String scope,
    long began,
    Map<String, Object> config,
    Map<String, String> parameters,
    List<String> hba,
    List<String> hosts,
    String superuser,
    String replication,
    String rewind,
    int port,
    boolean usesPeerLogin) {

  static final String SUFFIX = ".matriarch";

  /** Each timeline has its own file, so a former leader cannot overwrite its successor's. */
  static String fileName(int timeline) {
    return "%08X%s".formatted(timeline, SUFFIX);
  }

  /** The substitute for a repository that has none. */
  public static StoredConfiguration inBackup(String scope, BackupManifest backup) {
    var parameters = RestoredFiles.parameters(backup.file("postgresql.conf").orElse(""));
    var hba = backup.file("pg_hba.conf").or(() -> backup.file("pg_hba.conf.backup")).orElse("");
    return new StoredConfiguration(
        scope,
        0,
        Map.of("synchronous_mode", "quorum"),
        parameters,
        hba.lines().toList(),
        List.of(),
        "postgres",
        "",
        "",
        Quantity.integer(parameters.getOrDefault("port", "")).orElse(5432L).intValue(),
        false);
  }

  /** The one that the leader of a timeline has stored last. */
  static Optional<StoredConfiguration> of(ListedArchive archive, int timeline) {
    return archive.read(fileName(timeline), StoredConfiguration::read).flatMap(it -> it);
  }

  /** The one that was last in force. */
  public static Optional<StoredConfiguration> last(ListedArchive archive) {
    return archive.names("").reversed().stream()
        .filter(it -> it.endsWith(SUFFIX))
        .findFirst()
        .flatMap(it -> of(archive, WalName.timeline(it)));
  }

  /** Empty if it is damaged, which must not prevent the recovery of the data. */
  static Optional<StoredConfiguration> read(Path file) throws IOException {
    try {
      return Optional.ofNullable(
          PlainJson.COMPLETE.readValue(file.toFile(), StoredConfiguration.class));
    } catch (JsonProcessingException _) {
      return Optional.empty();
    }
  }

  /**
   * Archives it like a history file: pgBackRest encrypts it, replaces an earlier one, needs no
   * lock, and refuses if the stanza is for other data.
   */
  public void store(PgBackRest pgBackRest, int timeline) throws IOException {
    var host = pgBackRest.host();
    var file = host.agentDir().resolve(fileName(timeline));
    try {
      AtomicWriter.at(file)
          .ownedBy(OsUser.of(host.dataDir()).fileOwner())
          .unsynced()
          .replace(PlainJson.MAPPER.writeValueAsString(this));
      pgBackRest.archive(file);
    } finally {
      Files.deleteIfExists(file);
    }
  }
}
