package dev.matriarch.multijvm.archive;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A plain recovery of a backup to the end of the archive's latest timeline. The server has none of
 * the members' settings, no TCP port, and archives nothing.
 */
record Recovery(TestCluster cluster, PostgresPrograms programs, Backup backup) {
  /** Enough for the WAL of a hundred timelines. */
  private static final Duration LIMIT = Duration.ofMinutes(10);

  /**
   * What a recovery has restored.
   *
   * @param keys empty if the server failed, or the table does not exist
   * @param log the end of the server's log
   */
  record Result(Set<Long> keys, String log) {}

  /** Reads the column {@code id} of a table, and deletes the copy. */
  Result read(String table) {
    var home = cluster.directory("archive-check");
    var data = home.resolve("data");
    try {
      backup.restore(data);
      UncheckedFiles.write(data.resolve("postgresql.conf"), settings(home));
      UncheckedFiles.write(data.resolve("pg_hba.conf"), "local all all trust\n");
      try (var server =
          cluster
              .asPostgres(programs.path("postgres"), "-D", data.toString())
              .start(home.resolve("recovery.log"))) {
        Await.until(
            "the end of the recovery",
            LIMIT.plus(cluster.copyTime()),
            () -> !server.isAlive() || isOpen(server),
            () -> server.log().tail(20));
        var log = server.log().tail(20);
        return new Result(server.isAlive() ? readAndStop(server, home, table) : Set.of(), log);
      }
    } finally {
      UncheckedFiles.delete(home);
    }
  }

  private static String settings(Path home) {
    return """
    listen_addresses = ''
    unix_socket_directories = '%s'
    archive_mode = off
    hot_standby = off
    autovacuum = off
    fsync = off
    shared_buffers = 32MB
    min_wal_size = 128MB
    dynamic_shared_memory_type = mmap
    """
        .formatted(home);
  }

  private static boolean isOpen(ChildProcess server) {
    return server.log().lines().stream().anyMatch(it -> it.contains("ready to accept connections"));
  }

  private Set<Long> readAndStop(ChildProcess server, Path home, String table) {
    var exists = query(home, "SELECT to_regclass('%s')".formatted(table)).require();
    var keys = exists.isBlank() ? "" : query(home, "SELECT id FROM " + table).require();
    // A killed server would leave its shared memory behind.
    server.signal("QUIT");
    server.awaitExit(TestCluster.TIMEOUT);
    return keys.lines().map(Long::valueOf).collect(Collectors.toSet());
  }

  private Launch query(Path home, String sql) {
    return cluster.asPostgres(programs.path("psql"), "--host=" + home, "-XAtc", sql);
  }
}
