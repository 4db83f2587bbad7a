package dev.matriarch.multijvm.planted;

import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A source tree, excluding build output. */
record SourceTree(Path root) {
  private static final Set<String> MADE = Set.of("target", ".git", ".idea", ".vscode");

  /** All files, as paths below the root. */
  List<Path> files() throws IOException {
    var files = new ArrayList<Path>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return MADE.contains(folder.getFileName().toString()) && !folder.equals(root)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            // In a worktree .git is a file.
            if (!MADE.contains(file.getFileName().toString())) {
              files.add(root.relativize(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }

  void copyTo(Path target) throws IOException {
    for (var file : files()) {
      var copy = target.resolve(file);
      Files.createDirectories(copy.getParent());
      Files.copy(
          root.resolve(file), copy, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
    }
  }

  /** Deletes it with everything that was built in it. */
  void delete() {
    UncheckedFiles.delete(root);
  }
}
