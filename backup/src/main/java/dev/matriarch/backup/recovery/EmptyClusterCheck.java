package dev.matriarch.backup.recovery;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.protocol.backup.StanzaMismatch;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps an empty database from taking the place of a cluster whose backups exist. */
public final class EmptyClusterCheck {
  private EmptyClusterCheck() {}

  /** Why this member must not run initdb. Blocks while it reads the repository. */
  public static Optional<String> obstacle(PostgresHost host, DynamicSettings dynamic) {
    if (dynamic.backup().isEmpty() || host.resources().mark().isOf(RebuildMark.Work.RESTORED)) {
      return Optional.empty();
    }

    var stanza = dynamic.backup().get().stanza();
    var repository = dynamic.backup().get().repository();
    var environment = repository.map(it -> SelectedRepository.environment(it, "")).orElse(Map.of());
    try {
      return refusal(
          stanza,
          new SelectedRepository(new PgBackRest(host, stanza, environment)).backupFiles().stream());
    } catch (PgBackRest.Failure e) {
      // Operators may configure their own pgBackRest only once the cluster runs.
      return repository.map(_ ->
          "stanza %s may have backups, so no empty cluster is created yet: %s"
              .formatted(stanza, e.getMessage()));
    }
  }

  /** For the entries of the stanza's directory of backups. */
  public static Optional<String> refusal(String stanza, Stream<String> entries) {
    return entries
        .filter(it -> it.matches("\\d{8}-\\d{6}F.*"))
        .max(Comparator.naturalOrder())
        .map(it ->
            "stanza %s has backups (the last is %s), so no empty cluster is created on it. %s For an empty cluster, use another stanza or repository."
                .formatted(stanza, it, StanzaMismatch.HOW_TO_RECOVER));
  }
}
