package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Launch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A PostgreSQL server that is created and started without an agent. */
public final class ForeignData {
  private static final PostgresPrograms PROGRAMS = PostgresPrograms.usual();

  private ForeignData() {}

  /** Makes a database cluster in the data directory of a node, with the node's passwords. */
  public static void make(JvmNode node) {
    var password = node.folder().resolve("initial-password");
    try {
      Files.writeString(password, NodeFile.PASSWORD + "\n");
      asPostgres(
          node,
          PROGRAMS.path("initdb"),
          "--pgdata=" + node.dataDir(),
          "--username=postgres",
          "--auth=scram-sha-256",
          "--data-checksums",
          "--no-sync",
          "--pwfile=" + password);
      Files.writeString(
          node.dataDir().resolve("pg_hba.conf"),
          String.join("\n", NodeFile.hba(node.place())) + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates a standby of a running server, without an agent. */
  public static void copy(JvmNode from, JvmNode to) {
    from.execute(
        "CREATE ROLE replicator REPLICATION LOGIN PASSWORD '%s'"
            .formatted(NodeFile.REPLICATION_PASSWORD));
    asPostgres(
        to,
        PROGRAMS.path("pg_basebackup"),
        "--pgdata=" + to.dataDir(),
        "--dbname=host=%s port=%d user=replicator password=%s"
            .formatted(
                from.place().host(), from.place().postgresPort(), NodeFile.REPLICATION_PASSWORD),
        "--write-recovery-conf",
        "--checkpoint=fast",
        "--no-sync");
  }

  /** Starts it on the node's address. */
  public static void start(JvmNode node) {
    var log = node.folder().resolve("by-hand.log");
    try {
      asPostgres(
          node,
          PROGRAMS.path("pg_ctl"),
          "--pgdata=" + node.dataDir(),
          "--log=" + log,
          "--wait",
          "--options=-h %s -p %d -k %s -c max_connections=30 -c shared_buffers=16MB"
              .formatted(
                  node.place().listening().host(), node.place().postgresPort(), node.folder()),
          "start");
    } catch (IllegalStateException e) {
      throw new IllegalStateException(e.getMessage() + System.lineSeparator() + read(log), e);
    }
  }

  /** Shuts it down cleanly. */
  public static void stop(JvmNode node) {
    asPostgres(node, PROGRAMS.path("pg_ctl"), "--pgdata=" + node.dataDir(), "--wait", "stop");
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      return "and its log cannot be read: " + e;
    }
  }

  /**
   * Deletes a crashed node's files, as if its host were replaced. That includes the socket's lock
   * file, which may name a zombie postmaster and so block a new one.
   */
  public static void clear(JvmNode node) throws IOException {
    delete(node.dataDir());
    delete(node.stateDir());
    var socket = ".s.PGSQL." + node.place().postgresPort();
    Files.deleteIfExists(node.folder().resolve(socket));
    Files.deleteIfExists(node.folder().resolve(socket + ".lock"));
  }

  public static void delete(Path directory) throws IOException {
    try (var paths = Files.walk(directory)) {
      for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  private static void asPostgres(JvmNode host, String... command) {
    var words =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--"));
    words.addAll(List.of(command));
    new Launch(words).inside(host.place().namespace()).require();
  }
}
