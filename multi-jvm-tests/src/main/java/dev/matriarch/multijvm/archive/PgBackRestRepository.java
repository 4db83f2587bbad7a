package dev.matriarch.multijvm.archive;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The stanza {@code main} of a repository in a directory, read without the members' options. */
public final class PgBackRestRepository {
  /** The exit status of pgBackRest if another process has its lock. */
  private static final String LOCKED = "ended with status 50:";

  /** A backup in the repository. */
  public record Set(PgBackRestRepository repository, String label) implements Backup {
    @Override
    public Path archive() {
      return repository.directory.resolve("archive/main");
    }

    @Override
    public void restore(Path dataDir) {
      repository.command("restore", "--set=" + label, "--pg1-path=" + dataDir).require();
    }

    @Override
    public String toString() {
      return "the backup " + label;
    }
  }

  private final TestCluster cluster;
  private final Path program;
  private final Path directory;
  private final Path configuration;

  public PgBackRestRepository(TestCluster cluster, Path program, Path directory) {
    this.cluster = cluster;
    this.program = program;
    this.directory = directory;
    configuration = cluster.folder().resolve("archive-check.conf");
    UncheckedFiles.write(
        configuration,
        """
        [global]
        repo1-path=%s
        repo1-bundle=y
        compress-type=lz4
        start-fast=y
        expire-auto=n
        log-level-file=off
        lock-path=%s
        """
            .formatted(directory, cluster.directory("archive-check-locks")));
  }

  /**
   * Takes a full backup, which expires no other.
   *
   * @param locks the primary's {@code lock-path}, so that a backup by its agent ends first
   */
  public Set takeBackup(JvmNode primary, Path locks) {
    var backup =
        command(
            "backup",
            "--type=full",
            "--lock-path=" + locks,
            "--pg1-path=" + primary.dataDir(),
            "--pg1-socket-path=" + primary.folder(),
            "--pg1-port=" + primary.place().postgresPort());
    Await.until("the lock of pgBackRest", TestCluster.TIMEOUT, () -> runsUnlessLocked(backup));
    return backups().getLast();
  }

  private static boolean runsUnlessLocked(Launch command) {
    try {
      command.require();
      return true;
    } catch (IllegalStateException e) {
      if (String.valueOf(e.getMessage()).contains(LOCKED)) {
        return false;
      }
      throw e;
    }
  }

  /** The backups since the last {@code stanza-upgrade}, oldest first. */
  public List<Set> backups() {
    var stanza = info().path(0);
    var current = stanza.path("db").valueStream().mapToInt(it -> it.path("id").asInt()).max();
    return stanza
        .path("backup")
        .valueStream()
        .filter(it -> it.at("/database/id").asInt() == current.orElseThrow())
        .map(it -> new Set(this, it.path("label").asText()))
        .toList();
  }

  private JsonNode info() {
    try {
      return new ObjectMapper().readTree(command("info", "--output=json").require());
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Launch command(String... arguments) {
    var words =
        new ArrayList<>(List.of(program.toString(), "--config=" + configuration, "--stanza=main"));
    words.addAll(List.of(arguments));
    return cluster.asPostgres(words.toArray(String[]::new));
  }
}
