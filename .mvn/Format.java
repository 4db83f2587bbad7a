import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Checks (or with {@code replace}, rewrites) the format of every Java file below a folder. */
final class Format {
  public static void main(String[] args) throws Exception {
    var replace = args[0].equals("replace");
    var root = Path.of(args[1]);
    List<Path> sources;
    try (var files = Files.walk(root)) {
      // Relative, since the repository itself may be below a directory named src.
      sources =
          files.filter(it -> root.relativize(it).toString().matches(".*/src/.*[.]java")).toList();
    }
    var bad = sources.parallelStream().filter(it -> !isFormatted(it, replace)).toList();
    bad.forEach(it -> System.err.println("not formatted: " + it));
    if (!bad.isEmpty()) {
      System.err.println("run `mvn -N process-sources -Dformat.option=replace`");
      System.exit(1);
    }
  }

  private static boolean isFormatted(Path file, boolean replace) {
    try {
      var text = Files.readString(file);
      var formatted = new Formatter().formatSourceAndFixImports(text);
      if (replace && !formatted.equals(text)) {
        Files.writeString(file, formatted);
      }
      return replace || formatted.equals(text);
    } catch (IOException | FormatterException e) {
      throw new IllegalStateException("could not format " + file, e);
    }
  }
}
