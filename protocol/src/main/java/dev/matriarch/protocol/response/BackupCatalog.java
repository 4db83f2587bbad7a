package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Optional;

/** {@code POST /list-backups}. */
public record BackupCatalog(
    String stanza, List<Backup> backups, List<Range> ranges, List<String> errors) {
  public record Backup(
      String label,
      Optional<String> type,
      Optional<Integer> repo,
      Optional<String> finishedAt,
      Optional<Integer> timeline,
      Optional<Long> bytes,
      String status) {
    /** For a backup of a stopped server, which is not examined. */
    public static Backup withoutDetails(String label, String status) {
      return new Backup(
          label,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          status);
    }
  }

  /** Times that can be restored. */
  public record Range(
      String from,
      Optional<String> until,
      String lastSegment,
      boolean replaced,
      Optional<String> hole) {}
}
