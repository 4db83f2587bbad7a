package dev.matriarch.multijvm.real;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A sandbox for a third-party configuration. All directories, scripts and certificates that it
 * names are placed under the node's directory. A second file overrides the addresses and lowers
 * memory use.
 *
 * @param folder replaces {@code /}
 */
record RealHost(JvmNode node, Path folder) {
  private static final Pattern PLACE =
      Pattern.compile(
          "(?<![\\w.%])/(scripts|pg|home|run|certs|var|etc|usr/local|datas?|tmp)(?=[/'\"\\s])");
  private static final Pattern PATH = Pattern.compile("[\\w./@-]+");
  private static final String OWNER = "postgres";

  /** Creates the sandbox, and replaces the node's configuration. */
  static RealHost of(TestCluster cluster, String author, String name, String more)
      throws IOException {
    var node = cluster.node(1);
    var host = new RealHost(node, node.folder().resolve("root"));
    // Replace options that need a newer PostgreSQL or additional locales.
    var text =
        author
            .replaceAll("en_US[.]UTF-?8", "C.UTF-8")
            .replace("locale-provider: builtin", "locale-provider: libc")
            .replace("builtin-locale:", "locale:");
    var theirs = PLACE.matcher(text).replaceAll(host.folder + "/$1");
    Files.createDirectories(host.folder);
    for (var path : PATH.matcher(theirs).results().map(it -> it.group()).toList()) {
      if (path.startsWith(host.folder + "/")) {
        host.make(Path.of(path));
      }
    }
    Files.createFile(host.told());
    OsProcess.require(List.of("chown", "-R", OWNER + ":" + OWNER, node.folder().toString()));
    var file = cluster.folder().resolve(node.name() + ".yml");
    Files.delete(file);
    Files.createDirectory(file);
    Files.writeString(file.resolve("1-theirs.yml"), theirs);
    Files.writeString(file.resolve("2-here.yml"), host.here(name) + more);
    return host;
  }

  private Path told() {
    return folder.resolve("told");
  }

  /** Whether a configured script was called with these leading arguments. */
  boolean wasCalled(String call) {
    try {
      return Files.readAllLines(told()).stream().anyMatch(it -> it.startsWith(call));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void make(Path path) throws IOException {
    var name = path.getFileName().toString();
    Files.createDirectories(path.getParent());
    if (name.endsWith(".crt")) {
      certificate(path);
    } else if (name.matches(".*[.](sh|py)") || path.getParent().endsWith("bin")) {
      Files.writeString(path, "#!/bin/sh\necho \"%s $*\" >>%s\n".formatted(name, told()));
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
    } else if (!name.matches("pgpass\\d*|.*[.].*")) {
      Files.createDirectories(path);
    }
  }

  private static void certificate(Path path) {
    var key = path.toString().replaceFirst("crt$", "key");
    OsProcess.require(
        List.of(
            "openssl",
            "req",
            "-x509",
            "-nodes",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-subj",
            "/CN=localhost",
            "-days",
            "2",
            "-keyout",
            key,
            "-out",
            path.toString()));
  }

  private String here(String name) {
    var place = node.place();
    return """
    restapi: {listen: "%1$s", connect_address: "%1$s", certfile: , keyfile: , cafile: , verify_client: }
    cluster: {listen: "%2$s", connect_address: "%2$s", data_dir: %3$s/state, members: {"%6$s": "%2$s"}}
    postgresql:
      listen: %4$s
      connect_address: %4$s
      bin_dir: %5$s
      parameters: {shared_buffers: 16MB, huge_pages: off}
    """
        .formatted(
            place.rest(),
            place.agent(),
            node.folder(),
            place.postgres(),
            PostgresPrograms.usual().folder(),
            name);
  }

  /**
   * Whether a query returns this value. It runs as the data directory's owner, over TCP or the Unix
   * socket.
   */
  boolean answers(String question, String answer) {
    var port = Integer.toString(node.place().postgresPort());
    return Stream.concat(Stream.of("127.0.0.1"), socket(port).stream())
        .map(server ->
            List.of(
                "setpriv",
                "--reuid=" + OWNER,
                "--regid=" + OWNER,
                "--clear-groups",
                "env",
                "PGPASSWORD=secret",
                PostgresPrograms.usual().path("psql"),
                "-XAtwh",
                server,
                "-p",
                port,
                "-U",
                "postgres",
                "-d",
                "postgres",
                "-c",
                question))
        .anyMatch(it -> OsProcess.run(it).strip().equals(answer));
  }

  /** Uses {@code find}, which tolerates files that disappear during the search. */
  private Optional<String> socket(String port) {
    return OsProcess.run(List.of("find", folder.toString(), "-name", ".s.PGSQL." + port))
        .lines()
        .filter(it -> it.startsWith("/"))
        .map(it -> Path.of(it).resolveSibling("").toString())
        .findFirst();
  }
}
