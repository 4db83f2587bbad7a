package dev.matriarch.backup.recovery;

import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.PgBackRestFile;
import dev.matriarch.backup.repository.RepositoryReader;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.settings.BackupSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A repository that the operator has named, for a cluster that does not exist yet. Its path, stanza
 * and key can all be wrong.
 */
public record SelectedRepository(PgBackRest pgBackRest) {

  /**
   * Selects a repository, whatever this host's own is. The included files still provide keys and
   * CAs.
   *
   * @param keys further options, in the form of a configuration file
   */
  public static Map<String, String> environment(BackupSettings.Repository repository, String keys) {
    var options =
        new ArrayList<>(
            List.of(
                "config=/dev/null",
                "repo=1",
                "repo1-type=posix",
                "repo1-path=" + repository.path(),
                "repo1-cipher-type=" + (repository.isEncrypted() ? "aes-256-cbc" : "none"),
                "log-level-file=off"));
    if (Files.isDirectory(BackupKey.includePath())) {
      options.add("config-include-path=" + BackupKey.includePath());
    }
    repository.bucket().ifPresent(it -> options.addAll(PgBackRestFile.options(it)));
    keys.lines().filter(it -> it.startsWith("repo1-")).forEach(options::add);

    var environment = new TreeMap<String, String>();
    for (var option : options) {
      var parts = option.split("=", 2);
      environment.put(PgBackRest.variable(parts[0]), parts[1]);
    }
    return environment;
  }

  /** The entries of the stanza's directory of backups. This needs no backup key. */
  public Set<String> backupFiles() {
    return new RepositoryReader(pgBackRest.with("repo1-cipher-type", "none"))
        .list("backup/" + pgBackRest.stanza())
        .keySet();
  }

  /** With the backups from before major upgrades. */
  Stanza info() {
    var stanzas = new RepositoryReader(pgBackRest).list("backup").keySet();
    if (!stanzas.contains(pgBackRest.stanza())) {
      throw new PgBackRest.Failure(
          stanzas.isEmpty()
              ? "the repository is empty or does not exist. Check its path, and that it is mounted."
              : "the repository has no stanza %s. Name one of these with --stanza: %s."
                  .formatted(pgBackRest.stanza(), String.join(", ", stanzas)));
    }
    requireKey();

    var info = pgBackRest.infoWithFormerData();
    if (!info.errors().isEmpty()) {
      throw new PgBackRest.Failure(
          "could not read stanza %s: %s".formatted(pgBackRest.stanza(), info.errors().getFirst()));
    }
    return info;
  }

  /** pgBackRest reports all three mistakes as a damaged file. */
  private void requireKey() {
    var file = "backup/%s/backup.info".formatted(pgBackRest.stanza());
    var reader = new RepositoryReader(pgBackRest);
    var isEncrypted = reader.getRaw(file, it -> startsWith(it, "Salted__"));
    if (isEncrypted == "none".equals(pgBackRest.overrides().get("PGBACKREST_REPO1_CIPHER_TYPE"))) {
      throw new PgBackRest.Failure(
          isEncrypted
              ? "the repository is encrypted. Specify the cluster's backup-key.conf with"
                  + " --backup-key-file."
              : "the repository is not encrypted. Omit --backup-key-file.");
    }

    var detail = "";
    try {
      if (!isEncrypted || reader.get(file, it -> startsWith(it, "[backrest]"))) {
        return;
      }
    } catch (PgBackRest.Failure e) {
      detail = e.detail();
    }
    throw new PgBackRest.Failure(
        "the backup key does not match the repository. Specify the backup-key.conf of the cluster"
            + " that wrote it.",
        detail);
  }

  private static boolean startsWith(Path file, String text) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return new String(in.readNBytes(text.length()), StandardCharsets.ISO_8859_1).equals(text);
    }
  }
}
