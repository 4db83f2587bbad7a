package dev.matriarch.app.agent;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file outside the data volume which shows that this member has run here. Without it, a host
 * whose volume is not mounted looks like a new one, and would bootstrap an empty cluster.
 */
public record MemberMarker(Path file, AgentSettings settings) {
  private static final String PREFIX = "member-";
  private static final Logger LOG = LoggerFactory.getLogger(MemberMarker.class);

  /**
   * In the service's state directory; empty if there is none, or if it is the agent's directory.
   */
  static Optional<MemberMarker> of(AgentSettings settings) {
    var id = UUID.nameUUIDFromBytes(text(settings).getBytes(StandardCharsets.UTF_8));
    return Optional.ofNullable(System.getenv("STATE_DIRECTORY"))
        .map(it -> Path.of(it.split(":", -1)[0]))
        .filter(it -> it.isAbsolute() && !it.startsWith(settings.cluster().dataDir()))
        .map(it -> new MemberMarker(it.resolve(PREFIX + id), settings));
  }

  /** Whether a member with this {@code cluster.data_dir} has left one; true in doubt. */
  public static boolean isIn(Path stateDirectory, Path agentDirectory) {
    try (var markers = Files.newDirectoryStream(stateDirectory, PREFIX + "*")) {
      for (var marker : markers) {
        if (RootAccess.readString(marker).endsWith("\n" + agentDirectory + "\n")) {
          return true;
        }
      }
      return false;
    } catch (IOException _) {
      return !Files.notExists(stateDirectory);
    }
  }

  private static String text(AgentSettings settings) {
    return "%s\n%s\n%s\n"
        .formatted(settings.scope(), settings.name(), settings.cluster().dataDir());
  }

  /** Why the agent must not start. Call it before the agent creates its directory. */
  Optional<String> obstacle() {
    var directory = settings.cluster().dataDir();
    var hasFiles =
        Files.exists(AgentDirectory.control(directory))
            || settings
                .postgresql()
                .filter(it -> Files.exists(it.dataDir().resolve("PG_VERSION")))
                .isPresent();
    return hasFiles || !Files.exists(file)
        ? Optional.empty()
        : Optional.of(
            ("member %s has run on this host before, but its files in %s are missing. Mount their"
                    + " volume. If they are permanently lost, remove %s to start as a new member.")
                .formatted(settings.name(), directory, file));
  }

  /** Call it once the agent has created its directory. */
  void write() {
    try {
      if (!Files.exists(file)) {
        DurableFiles.replace(file, text(settings));
      }
    } catch (IOException e) {
      LOG.warn(
          "could not write {}, so a missing volume will not be detected: {}", file, e.toString());
    }
  }
}
