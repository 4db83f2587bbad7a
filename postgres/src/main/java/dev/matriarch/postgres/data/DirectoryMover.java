package dev.matriarch.postgres.data;

import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;

/** Performs a {@link MovePlan}. Each step is on disk before the next begins. */
public final class DirectoryMover {
  private DirectoryMover() {}

  /** Fails with the reason of a refusal. */
  static void perform(MovePlan plan) throws IOException {
    switch (plan) {
      case MovePlan.Refused(var reason) -> throw new IOException(reason);
      case MovePlan.Steps(var steps) -> {
        for (var step : steps) {
          perform(step);
        }
      }
    }
  }

  private static void perform(MovePlan.Step step) throws IOException {
    switch (step) {
      case MovePlan.WriteNote(var file) -> {
        Files.write(file, new byte[0]);
        DurableFiles.syncDirectory(DurableFiles.parentOf(file));
      }
      case MovePlan.RemoveNote(var file) -> DurableFiles.delete(file);
      case MovePlan.Rename(var from, var to) -> rename(from, to);
      case MovePlan.Create(var directory, var like) -> create(directory, like);
      case MovePlan.Relink(var dataDir, var link, var target) -> {
        // Not in pg_tblspc, where PostgreSQL would find it after a crash.
        var temporary = dataDir.resolve("matriarch.link");
        Files.deleteIfExists(temporary);
        Files.createSymbolicLink(temporary, target);
        try {
          rename(temporary, dataDir.resolve(link));
        } catch (AtomicMoveNotSupportedException _) {
          // pg_tblspc is on a file system of its own.
          Files.move(temporary, dataDir.resolve(link), StandardCopyOption.REPLACE_EXISTING);
          DurableFiles.syncDirectory(DurableFiles.parentOf(dataDir.resolve(link)));
        }
      }
    }
  }

  /** Atomic, and so never a copy to another file system. It replaces an empty directory. */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.syncDirectory(DurableFiles.parentOf(to));
  }

  /** For one of many entries. The caller then flushes both directories. */
  static void moveInto(Path directory, Path entry) throws IOException {
    Files.move(entry, directory.resolve(entry.getFileName()), StandardCopyOption.ATOMIC_MOVE);
  }

  /** See {@link MovePlan.Create}. */
  static void create(Path directory, Path like) throws IOException {
    if (Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
      Files.createDirectory(
          directory, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(like)));
      FileOwner.like(like).own(directory);
      DurableFiles.syncDirectory(DurableFiles.parentOf(directory));
    }
  }
}
