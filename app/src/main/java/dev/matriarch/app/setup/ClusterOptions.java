package dev.matriarch.app.setup;

import dev.matriarch.app.cli.client.CliFailure;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options of {@code init} that go into the members' configuration. */
final class ClusterOptions {
  @Option(
      names = "--data-dir",
      paramLabel = "DIRECTORY",
      description =
          "PostgreSQL's data directory on each member. On its own volume, name a subdirectory of"
              + " the mount point.")
  private Optional<Path> dataDir = Optional.empty();

  /** The agent renames data directories, so the parent must be one that postgres can own. */
  Optional<Path> dataDir() {
    if (dataDir
        .filter(it ->
            !it.toString().matches("(/\\w[\\w.@+-]*){2,}") || it.startsWith("/var/lib/matriarch"))
        .isPresent()) {
      throw new CliFailure(
          ("--data-dir: \"%s\" cannot be used. Specify an absolute path such as"
               + " /srv/postgresql/main, with at least two levels, without spaces, and outside"
               + " /var/lib/matriarch.")
              .formatted(dataDir.get()));
    }
    return dataDir;
  }
}
