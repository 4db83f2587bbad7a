package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives the nodes of a cluster the files of {@code matriarch init} and {@code matriarch install}.
 * Only the data directories, the share of the host, and the superuser's password are changed.
 */
public final class Initialized {
  private Initialized() {}

  /** Runs {@code init} with these further options, and installs each member's folder. */
  public static void setUp(TestCluster cluster, String... options) {
    setUp(cluster.nodes(), "trial", directory(cluster), options);
  }

  /** The cluster of the production tutorial, with encrypted backups. */
  public static void setUpWithBackups(TestCluster cluster) {
    var key = cluster.directory("conf.d").resolve("backup-key.conf");
    UncheckedFiles.write(key, "[global]\nrepo1-cipher-pass=%s\n".formatted("7".repeat(64)));
    setUp(cluster, "--backup", "" + cluster.directory("backup"), "--backup-key-file", "" + key);
    var path = Unpacked.path("pgbackrest", "newest").getParent() + ":" + System.getenv("PATH");
    for (var node : cluster.nodes()) {
      node.setEnvironment("PATH", path);
      node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
      node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", "" + key.getParent());
      node.setEnvironment("PGBACKREST_LOCK_PATH", "" + cluster.directory("locks-" + node));
      node.setEnvironment("PGBACKREST_LOG_LEVEL_FILE", "off");
    }
  }

  /** Makes a cluster of only these nodes, and returns the output of {@code init}. */
  public static String setUp(List<JvmNode> nodes, String scope, Path directory, String... options) {
    var init = new ArrayList<>(List.of("init", scope, "--dir", directory.toString()));
    init.addAll(List.of(options));
    nodes.forEach(it -> init.add(it.name() + "=" + it.place().host()));
    var output = nodes.getFirst().launch(init).require();
    for (var node : nodes) {
      var etc = node.folder().resolve("etc");
      var files = directory.resolve(node.name());
      node.launch(List.of("install", "--to", "" + etc, "" + files)).require();
      node.edit(_ ->
          UncheckedFiles.read(etc.resolve("matriarch.yml"))
              .replace("/var/lib/matriarch", node.stateDir().toString())
              .replace("/var/lib/postgresql/matriarch", NodeFile.paths(node.folder()))
              .replace("host_percent: 100", "host_percent: 5")
              // With TLS for clients, the file already has parameters.
              .replaceFirst(
                  "(?s)(\n  parameters:\n)(.*?\n)  parameters:\n((?:    [^\n]*\n)+)", "$1$3$2")
              .replaceFirst("(username: postgres\\s+password:) .*", "$1 " + NodeFile.PASSWORD));
    }
    return output;
  }

  /**
   * Installs on an emptied host the folder that a {@code member} command has written on {@code
   * origin}.
   */
  public static void join(TestCluster cluster, JvmNode node, JvmNode origin) {
    var etc = node.folder().resolve("etc");
    Stream.of(etc, node.dataDir(), node.stateDir())
        .filter(Files::exists)
        .forEach(UncheckedFiles::delete);
    var files = directory(cluster).resolve(node.name());
    var file = files.resolve("matriarch.yml");
    UncheckedFiles.write(
        file,
        UncheckedFiles.read(file).replace(origin.folder().toString(), node.folder().toString()));
    node.launch(List.of("install", "--to", "" + etc, "" + files)).require();
    OsProcess.require(List.of("cp", "-p", etc + "/matriarch.yml", node.file().toString()));
  }

  /** The {@code haproxy.cfg} that {@code init} has written. */
  public static String haproxy(TestCluster cluster) {
    return UncheckedFiles.read(directory(cluster).resolve("node1/haproxy.cfg"));
  }

  /** The directory that {@code init} has written. */
  public static Path directory(TestCluster cluster) {
    return cluster.folder().resolve("init");
  }
}
