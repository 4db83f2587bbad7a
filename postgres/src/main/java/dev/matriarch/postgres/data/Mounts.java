package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.ShortLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The mounts that this process sees. All paths are real ones.
 *
 * @param types the file system at each mount point; of several, the last, which is the visible one
 */
public record Mounts(Map<String, String> types) {
  private static final Pattern ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  public static Mounts read() throws IOException {
    var types = new LinkedHashMap<String, String>();
    try (var reader = ShortLines.of(Path.of("/proc/self/mountinfo"))) {
      for (var line : reader.lines().toList()) {
        var fields = List.of(line.split(" ", -1));
        if (fields.size() > 4) {
          types.put(unescape(fields.get(4)), fields.get(fields.indexOf("-") + 1));
        }
      }
    }
    return new Mounts(types);
  }

  /** The mount points at or below a directory, with bind mounts, which no device number shows. */
  public List<Path> within(Path directory) {
    return types.keySet().stream()
        .filter(it -> (it + "/").startsWith(directory + "/"))
        .map(Path::of)
        .toList();
  }

  /** Java's {@code FileStore} would name the first of several mounts on one directory. */
  public Optional<String> typeOf(Path path) {
    return Optional.ofNullable(types.get(path.toString()))
        .or(() -> Optional.ofNullable(path.getParent()).flatMap(this::typeOf));
  }

  /** By the device, because systemd's sandbox adds bind mounts that are no volumes. */
  static Path volumeOf(Path path) throws IOException {
    var parent = path.getParent();
    return parent != null && device(parent).equals(device(path)) ? volumeOf(parent) : path;
  }

  /** Identifies the file system. A symbolic link is not followed. */
  public static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev", LinkOption.NOFOLLOW_LINKS);
  }

  private static String unescape(String field) {
    return ESCAPE
        .matcher(field)
        .replaceAll(
            it -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(it.group(1), 8))));
  }
}
