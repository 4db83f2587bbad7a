package dev.matriarch.backup.repository;

import dev.matriarch.protocol.backup.BackupFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Finds the formats of backups in their manifests, each of which it reads once. It blocks. */
public final class StoredFormats {
  private final PgBackRest pgBackRest;
  private final Map<String, BackupFormat> known = new ConcurrentHashMap<>();

  public StoredFormats(PgBackRest pgBackRest) {
    this.pgBackRest = pgBackRest;
  }

  /** Those of a stanza's labels that are in one of its repositories. */
  public List<String> present(int repository, List<String> labels) {
    if (labels.isEmpty()) {
      return labels;
    }
    var listed = new RepositoryReader(pgBackRest, repository).list("backup/" + pgBackRest.stanza());
    return labels.stream().filter(listed::containsKey).toList();
  }

  public BackupFormat of(int repository, String label) {
    var format =
        ifKnown(label).orElseGet(() -> BackupManifest.read(pgBackRest, repository, label).format());
    known.put(label, format);
    return format;
  }

  /** Does not block. */
  public Optional<BackupFormat> ifKnown(String label) {
    return Optional.ofNullable(known.get(label));
  }
}
