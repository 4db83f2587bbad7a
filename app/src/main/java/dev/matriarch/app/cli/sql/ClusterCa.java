package dev.matriarch.app.cli.sql;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Section;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** Finds the file with which this host verifies the members' PostgreSQL. */
public final class ClusterCa {
  private ClusterCa() {}

  /** From a member's or an operator's configuration; empty if the command has none. */
  public static Optional<String> of(Connection connection, CommandSpec command) {
    try {
      var source = TargetCluster.agentFile(connection, command);
      var ignored = new Findings();
      return source
          .read(ignored)
          .map(it -> new Section("", it, ignored))
          .flatMap(ClusterCa::in)
          .map(name ->
              source
                  .path()
                  .map(it -> it.toAbsolutePath().resolveSibling(name))
                  .filter(Files::exists)
                  .map(Path::toString)
                  .orElse(name));
    } catch (CliFailure _) {
      return Optional.empty();
    }
  }

  private static Optional<String> in(Section root) {
    return root.textAt("postgresql.authentication.replication.sslrootcert")
        .or(() -> root.textAt("cluster.tls.cafile"))
        .or(() -> root.textAt("ctl.cacert"));
  }
}
