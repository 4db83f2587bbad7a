package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.StaleLockFiles;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Directories that PostgreSQL needs but does not create; below {@code /run} a reboot removes them.
 */
public record RuntimeDirectories(PgBinaries binaries, OsUser user, PgConf conf) {
  private static final Logger LOG = LoggerFactory.getLogger(RuntimeDirectories.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int LAST_WITH_STATISTICS_FILES = 14;

  /** Creates those that are missing, as PostgreSQL's user, and frees the sockets in the others. */
  public void create(Map<String, String> managed) {
    var sockets =
        setting("unix_socket_directories", managed)
            .flatMap(it -> Stream.of(it.split(",")))
            .map(it -> it.strip().replaceAll("^\"|\"$", ""))
            .filter(it -> it.startsWith("/"))
            .toList();
    if (managed.containsKey("port")) {
      sockets.forEach(
          it -> StaleLockFiles.prepareSocket(Path.of(it, ".s.PGSQL." + managed.get("port"))));
    }
    var statistics =
        binaries.version().major() <= LAST_WITH_STATISTICS_FILES
            ? setting("stats_temp_directory", managed)
            : Stream.<String>empty();
    Stream.concat(sockets.stream(), statistics)
        .filter(it -> it.startsWith("/") && Files.notExists(Path.of(it)))
        .forEach(this::create);
  }

  private void create(String directory) {
    var mkdir = PgCommand.of(user.switchTo(), List.of("mkdir", "-p", "-m", "755", directory));
    if (mkdir.runToSuccess(TIMEOUT) instanceof Outcome.Failed(var reason)) {
      LOG.warn("could not create directory {} for PostgreSQL: {}", directory, reason);
    }
  }

  private Stream<String> setting(String name, Map<String, String> managed) {
    return new SettingLookup(binaries, user, conf, name).with(managed).stream();
  }
}
