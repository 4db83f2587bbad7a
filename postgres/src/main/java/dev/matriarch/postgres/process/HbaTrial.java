package dev.matriarch.postgres.process;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;

/**
 * Has a postmaster load {@code pg_hba} lines. It runs in a temporary directory that has only a copy
 * of the control file, so it exits when it looks for WAL.
 *
 * @param configDir where the files that the lines name are looked up
 */
public record HbaTrial(PgBinaries binaries, OsUser user, Path dataDir, Path configDir) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** PostgreSQL accepts a line that cannot match, such as hostssl without TLS. */
  private static final Pattern REJECTED =
      Pattern.compile(
          "LOG:  (?!\\w+ record cannot match)(.*)\\n(?:(?:DETAIL|HINT):  .*\\n)*CONTEXT:  line"
              + " (\\d+) of|LOG:  (could not open secondary .*)");

  /**
   * Why PostgreSQL would not load the lines; empty if it has loaded them.
   *
   * @param parameters those on which the lines depend
   * @throws IOException also if the postmaster ends before it reads the lines
   */
  public Optional<String> failure(List<String> lines, Map<String, String> parameters)
      throws IOException {
    var directory = Files.createTempDirectory("matriarch-hba");
    var file = configDir.resolve(AtomicWriter.UNFINISHED + directory.getFileName());
    try {
      AtomicWriter.at(file).writeInPlace(String.join("\n", lines) + "\n");
      Files.createDirectory(directory.resolve("global"));
      Files.createDirectory(directory.resolve("pg_notify"));
      Files.createFile(directory.resolve("postgresql.conf"));
      for (var name : List.of("PG_VERSION", "global/pg_control")) {
        Files.copy(dataDir.resolve(name), directory.resolve(name));
      }
      var owner = FileOwner.like(dataDir);
      owner.own(file);
      for (var entry : entries(directory)) {
        owner.own(entry);
      }
      return run(directory, file, parameters);
    } finally {
      Files.deleteIfExists(file);
      for (var entry : entries(directory)) {
        Files.deleteIfExists(entry);
      }
    }
  }

  /** Each directory follows its content. */
  private static List<Path> entries(Path directory) throws IOException {
    try (var entries = Files.walk(directory)) {
      return entries.toList().reversed();
    }
  }

  private Optional<String> run(Path directory, Path file, Map<String, String> parameters)
      throws IOException {
    var options = new TreeMap<>(parameters);
    if (ControlData.read(binaries, user, dataDir)
        instanceof ControlData.Reading.Read(var control)) {
      options.putAll(control.walSizes());
    }
    options.putAll(ParameterTrial.PLAIN_MESSAGES);
    options.putAll(
        Map.of(
            "hba_file",
            file.toString(),
            "listen_addresses",
            "",
            "unix_socket_directories",
            directory.toString(),
            "shared_buffers",
            "1MB",
            "dynamic_shared_memory_type",
            "sysv",
            "huge_pages",
            "off",
            "fsync",
            "off"));
    var argv = new ArrayList<>(List.of(binaries.program("postgres"), "-D", directory.toString()));
    options.forEach((name, value) -> argv.addAll(List.of("-c", name + "=" + value)));
    var log = new ConcurrentLinkedQueue<String>();
    var _ = PgCommand.of(user.switchTo(), argv).run(TIMEOUT, log::add);
    // The postmaster launches this process after it has loaded the lines.
    if (log.stream().anyMatch(it -> it.startsWith("LOG:  startup process"))) {
      return Optional.empty();
    }
    if (log.stream().noneMatch(it -> it.startsWith("FATAL:  could not load"))) {
      throw new IOException("could not try the lines of pg_hba: " + String.join(" | ", log));
    }
    return REJECTED
        .matcher(String.join("\n", log))
        .results()
        .findFirst()
        .map(it ->
            it.group(3) != null ? it.group(3) : "line %s: %s".formatted(it.group(2), it.group(1)))
        // An invalid option may be a password.
        .map(it -> it.replaceFirst("(name=value format): .*", "$1"))
        .or(() -> Optional.of("PostgreSQL could not load these lines"));
  }
}
