package dev.matriarch.upgrade;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Set;

/** Walks a directory without keeping its entries in memory. An interrupt ends the walk. */
final class FileTree {
  /** Gets a directory before its entries. */
  interface Visitor {
    void visit(Path file, BasicFileAttributes attributes) throws IOException;
  }

  private FileTree() {}

  static void walk(Path root, Visitor visitor, FileVisitOption... options) throws IOException {
    Files.walkFileTree(
        root,
        Set.of(options),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
              throws IOException {
            return visitFile(directory, attributes);
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (Thread.currentThread().isInterrupted()) {
              throw new InterruptedIOException("canceled at " + file);
            }
            visitor.visit(file, attributes);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
