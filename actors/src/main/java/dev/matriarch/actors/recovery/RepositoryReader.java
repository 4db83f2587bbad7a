package dev.matriarch.actors.recovery;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.actors.backup.BackupKey;
import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.backup.PgBackRestFile;
import dev.matriarch.actors.backup.StanzaJson;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.AgentVariables;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.settings.BackupSettings;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads a stanza on a host that need not be a member. It never writes to the repository. All calls
 * block, and throw {@link Failure}.
 *
 * @param environment pgBackRest's options, which override those of its files
 * @param user to switch to; recent versions of pgBackRest refuse to run as root
 * @param scratch a directory for output, which can be too large for the heap
 */
public record RepositoryReader(
    String stanza, Map<String, String> environment, Optional<String> user, Path scratch) {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The message is public, so only the detail quotes pgBackRest. */
  public static final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final String detail;

    Failure(String message, String detail) {
      super(message);
      this.detail = detail;
    }

    public String detail() {
      return detail;
    }
  }

  interface Parser<T> {
    T parse(Path output) throws IOException;
  }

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
      environment.put(
          "PGBACKREST_" + parts[0].toUpperCase(Locale.ROOT).replace('-', '_'), parts[1]);
    }
    return environment;
  }

  static RepositoryReader on(PostgresHost host, String stanza, Map<String, String> environment) {
    return new RepositoryReader(
        stanza, environment, OsUser.of(host.dataDir()).switchTo(), host.agentDir());
  }

  /** With the backups from before major upgrades. */
  Stanza info() {
    var stanzas = list("backup").keySet();
    if (!stanzas.contains(stanza)) {
      throw new Failure(
          stanzas.isEmpty()
              ? "the repository is empty or does not exist. Check its path, and that it is mounted."
              : "the repository has no stanza %s. Name one of these with --stanza: %s."
                  .formatted(stanza, String.join(", ", stanzas)),
          "");
    }
    requireKey();

    var info = run(it -> StanzaJson.readWithFormerData(stanza, it), "info", "--output=json");
    if (!info.errors().isEmpty()) {
      throw new Failure(
          "could not read stanza %s: %s".formatted(stanza, info.errors().getFirst()), "");
    }
    return info;
  }

  /** pgBackRest reports all three mistakes as a damaged file. */
  private void requireKey() {
    var file = "backup/%s/backup.info".formatted(stanza);
    var isEncrypted = run(it -> startsWith(it, "Salted__"), "repo-get", "--raw", file);
    if (isEncrypted == "none".equals(environment.get("PGBACKREST_REPO1_CIPHER_TYPE"))) {
      throw new Failure(
          isEncrypted
              ? "the repository is encrypted. Specify the cluster's backup-key.conf with"
                  + " --backup-key-file."
              : "the repository is not encrypted. Omit --backup-key-file.",
          "");
    }

    var detail = "";
    try {
      if (!isEncrypted || get(file, it -> startsWith(it, "[backrest]"))) {
        return;
      }
    } catch (Failure e) {
      detail = e.detail();
    }
    throw new Failure(
        "the backup key does not match the repository. Specify the backup-key.conf of the cluster"
            + " that wrote it.",
        detail);
  }

  private static boolean startsWith(Path file, String text) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return new String(in.readNBytes(text.length()), StandardCharsets.ISO_8859_1).equals(text);
    }
  }

  /** The entries of a directory, with the time of each file. This needs no backup key. */
  public NavigableMap<String, Instant> list(String directory) {
    var entries = new TreeMap<String, Instant>();
    run(it -> JSON.readTree(it.toFile()), "repo-ls", "--output=json", directory)
        .properties()
        .forEach(it ->
            entries.put(it.getKey(), Instant.ofEpochSecond(it.getValue().path("time").asLong())));
    entries.remove(".");
    return entries;
  }

  <T> T get(String file, Parser<T> parser) {
    return run(parser, "repo-get", file);
  }

  private <T> T run(Parser<T> parser, String... arguments) {
    var argv =
        new ArrayList<>(
            List.of(
                "pgbackrest",
                "--stanza=" + stanza,
                "--log-level-console=off",
                "--log-level-stderr=error",
                "--no-log-timestamp"));
    argv.addAll(List.of(arguments));

    // The files stay this process's, so that root never reads what postgres could replace.
    try (var output = SecretFile.of(scratch, "", Optional.empty());
        var errors = SecretFile.of(scratch, "", Optional.empty())) {
      var builder =
          new ProcessBuilder(PgCommand.asUser(user, argv))
              .directory(new File("/"))
              .redirectInput(new File("/dev/null"))
              .redirectOutput(output.path().toFile())
              .redirectError(errors.path().toFile());
      builder.environment().keySet().removeIf(AgentVariables::contains);
      builder.environment().putAll(environment);

      var status = await(builder.start());
      if (status != 0) {
        throw new Failure(
            "could not read the repository: pgbackrest %s exited with status %d%s. Check its address and keys, and that user postgres may read it."
                .formatted(arguments[0], status, PgBackRest.meaning(status)),
            // Further lines quote the request, and a malformed line of a file may have a key.
            Files.readString(errors.path(), StandardCharsets.ISO_8859_1)
                .replaceFirst("(?s)(\n| at line \\d).*", ""));
      }
      return parser.parse(output.path());
    } catch (IOException | IllegalArgumentException e) {
      throw new Failure(
          "could not run pgbackrest %s, or read its output. Check that pgbackrest is installed."
              .formatted(arguments[0]),
          e.toString());
    }
  }

  private static int await(Process process) {
    try {
      if (process.waitFor(TIMEOUT)) {
        return process.exitValue();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    throw new Failure(
        "the repository did not respond in time. Check that this host can reach it.", "");
  }
}
