package dev.matriarch.postgres.conf;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the parameters that the operator's own configuration files set. {@code postgres -C} cannot
 * tell a value from a default, and is too slow for a failover.
 */
final class ChosenParameters {
  private static final Pattern LINE =
      Pattern.compile("(?m)^[ \\t]*([\\w.]+)[ \\t=]*(?:'((?:[^'\\n]|'')*+)'|([^\\s#]+))");

  /** The lines that initdb writes, which nobody has chosen. */
  private static final Set<String> OF_INITDB =
      Set.of("shared_buffers = 128MB", "max_wal_size = 1GB", "min_wal_size = 80MB");

  private final Set<String> names = new HashSet<>();
  private final Set<Path> visited = new HashSet<>();

  private ChosenParameters() {}

  /** The names in lower case, also those of included files. */
  static Set<String> in(ConfLocation place) {
    var base = place.custom().orElse(place.file(ConfLocation.BASE));
    var found = new ChosenParameters();
    // A clone has only the copy, and an unmanaged server's main file becomes the base.
    var copy = place.dataDir().resolve(ConfLocation.BASE + ConfLocation.COPY);
    found.read(Files.exists(base) ? base : copy, new HashSet<>(OF_INITDB));
    found.read(place.main(), new HashSet<>(OF_INITDB));
    return found.names;
  }

  private void read(Path file, Set<String> ignoredOnce) {
    try {
      if (!Files.isRegularFile(file) || !visited.add(file.toRealPath())) {
        return;
      }
      var text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
      var line = LINE.matcher(text.startsWith(PgConf.HEADER) ? "" : text);
      while (line.find()) {
        var name = line.group(1).toLowerCase(Locale.ROOT);
        var value = Objects.requireNonNullElse(line.group(2), line.group(3)).replace("''", "'");
        if (name.matches("include(_if_exists|_dir)?")) {
          include(file.resolveSibling(value));
        } else if (!ignoredOnce.remove(line.group())) {
          names.add(name);
        }
      }
    } catch (IOException | InvalidPathException _) {
      // PostgreSQL reports that file.
    }
  }

  private void include(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      try (var files = Files.newDirectoryStream(path, "[!.]*.conf")) {
        files.forEach(it -> read(it, new HashSet<>()));
      }
    } else {
      read(path, new HashSet<>());
    }
  }
}
