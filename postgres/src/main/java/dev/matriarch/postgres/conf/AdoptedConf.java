package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.postgres.file.ParameterText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration of a running server, moved into its data directory before an adoption. A
 * postmaster keeps the path of its configuration file, so a stub stays there until the next start.
 */
public record AdoptedConf(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(AdoptedConf.class);

  /** The files of the data directory by name, in an order of writing that changes no setting. */
  public Map<String, String> files(
      SortedMap<String, String> parameters, List<String> hba, List<String> ident) {
    var files = new LinkedHashMap<String, String>();
    files.put(ConfLocation.BASE, "# Add your own settings here.\n");
    files.put(
        ConfLocation.MAIN,
        PgConf.HEADER
            + new ConfLocation(dataDir, dataDir, Optional.empty()).include()
            + ParameterText.of(parameters));
    files.put(ConfLocation.HBA, String.join("\n", hba) + "\n");
    files.put(ConfLocation.IDENT, String.join("\n", ident) + "\n");
    return files;
  }

  public String stub() {
    return "# Matriarch has moved this configuration.\ninclude %s\n"
        .formatted(ParameterText.quote(dataDir.resolve(ConfLocation.MAIN).toString()));
  }

  /**
   * Makes Debian forget the cluster. Purging its package would otherwise delete the data, even
   * after a major upgrade.
   *
   * @param clusters {@code /etc/postgresql}
   */
  public void retireStub(Path clusters) {
    for (var cluster : entries(clusters).flatMap(AdoptedConf::entries).toList()) {
      var file = cluster.resolve(ConfLocation.MAIN);
      try {
        if (Files.isReadable(file)
            && new String(Files.readAllBytes(file), UTF_8).startsWith(stub())) {
          Files.move(
              file,
              cluster.resolve(ConfLocation.MAIN + ".replaced"),
              StandardCopyOption.REPLACE_EXISTING);
        }
      } catch (IOException e) {
        LOG.warn("could not rename {}, which is no longer used: {}", file, e.toString());
      }
    }
  }

  private static Stream<Path> entries(Path directory) {
    return Stream.ofNullable(directory.toFile().list()).flatMap(Stream::of).map(directory::resolve);
  }
}
