package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives the nodes of a cluster the files of {@code matriarch init} and {@code matriarch install}.
 * Only the data directories and the superuser's password are changed.
 */
public final class Initialized {
  private Initialized() {}

  static void setUp(TestCluster cluster) {
    var init = new ArrayList<>(List.of("init", "trial", "--dir", directory(cluster).toString()));
    cluster.nodes().forEach(it -> init.add(it.place().host()));
    run(cluster.node(1), init);
    for (var node : cluster.nodes()) {
      var etc = node.folder().resolve("etc");
      run(node, List.of("install", "--to", "" + etc, "" + directory(cluster).resolve(node.name())));
      node.edit(_ ->
          read(etc.resolve("matriarch.yml"))
              .replace("/var/lib/matriarch", node.stateDir().toString())
              .replace("/var/lib/postgresql/matriarch", NodeFile.paths(node.folder()))
              .replaceFirst("(username: postgres\\s+password:) .*", "$1 " + NodeFile.PASSWORD));
    }
  }

  /** The {@code haproxy.cfg} that {@code init} has written. */
  public static String haproxy(TestCluster cluster) {
    return read(directory(cluster).resolve("node1/haproxy.cfg"));
  }

  private static Path directory(TestCluster cluster) {
    return cluster.folder().resolve("init");
  }

  private static void run(JvmNode node, List<String> arguments) {
    var command =
        new ArrayList<>(List.of("ip", "netns", "exec", node.place().namespace().orElseThrow()));
    command.addAll(List.of("env", "MATRIARCH_JAVA_HOME=" + System.getProperty("java.home")));
    command.add(Distribution.program().toString());
    command.addAll(arguments);
    OsProcess.require(command);
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
