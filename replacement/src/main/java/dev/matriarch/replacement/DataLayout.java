package dev.matriarch.replacement;

import dev.matriarch.postgres.data.DirectorySwap;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.ShortLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that a member's data can be moved aside, and nothing else with it. */
public final class DataLayout {
  private static final Pattern ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  private DataLayout() {}

  /** Sentences for the operator. */
  public static List<String> problems(Path dataDir) throws IOException {
    var data = DirectorySwap.place(dataDir);
    var problems = new ArrayList<>(ofRenaming(data));
    for (var linked : LinkedDirectory.of(data)) {
      problems.addAll(ofRenaming(linked.target()));
      var foreign = linked.foreign().stream().map(it -> it.getFileName().toString()).toList();
      if (!foreign.isEmpty()) {
        problems.add(
            "%s would be renamed, but has files that do not belong to this cluster: %s. Move them elsewhere."
                .formatted(linked.target(), String.join(", ", foreign)));
      }
    }
    return problems;
  }

  /**
   * Why a reinitialization could not move the data aside.
   *
   * @param mayWrite whether the agent may write to a directory
   */
  public static Optional<String> obstacle(Path dataDir, Predicate<Path> mayWrite)
      throws IOException {
    var data = dataDir.toRealPath();
    var problems = new ArrayList<>(obstacles(data, mayWrite));
    for (var linked : MoveAside.linksIn(data).values()) {
      problems.addAll(obstacles(linked, mayWrite));
    }
    return problems.stream().findFirst();
  }

  private static List<String> ofRenaming(Path directory) throws IOException {
    var problems = new ArrayList<>(obstacles(directory, Files::isWritable));
    for (var mount : mountPoints(directory)) {
      if (!mount.equals(directory)) {
        problems.add(
            "%s is a mount point, and would move with the old data. Mount it outside %s, and link to a subdirectory of it."
                .formatted(mount, directory));
      }
    }
    return problems;
  }

  private static List<String> obstacles(Path directory, Predicate<Path> mayWrite)
      throws IOException {
    var parent = DurableFiles.parentOf(directory);
    if (mountPoints(directory).contains(directory)) {
      return List.of(
          "%s is a mount point, and cannot be renamed. Move its files into a subdirectory."
              .formatted(directory));
    }
    return mayWrite.test(parent)
        ? List.of()
        : List.of(
            "the agent cannot create a directory in %s, so it cannot rename %s. Give PostgreSQL's user write access there, or move the files into a subdirectory."
                .formatted(parent, directory));
  }

  /** At or below a real path. Device numbers would not show a bind mount. */
  public static List<Path> mountPoints(Path directory) throws IOException {
    try (var reader = ShortLines.of(Path.of("/proc/self/mountinfo"))) {
      return reader
          .lines()
          .map(it -> it.split(" ", -1))
          .filter(fields -> fields.length > 4)
          .map(fields -> unescape(fields[4]))
          .filter(it -> (it + "/").startsWith(directory + "/"))
          .distinct()
          .map(Path::of)
          .toList();
    }
  }

  private static String unescape(String field) {
    return ESCAPE
        .matcher(field)
        .replaceAll(
            it -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(it.group(1), 8))));
  }
}
