package dev.matriarch.config.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.HashSet;
import java.util.List;

/**
 * The disk for root's commands. It changes a file only through the directory that {@link
 * RootAccess} has opened, and so never through a link that {@code postgres} can change.
 */
public final class RootDisk extends FileDisk {
  @Override
  FileChannel open(Path file, OpenOption... options) throws IOException {
    var all = new HashSet<>(List.of(options));
    all.add(LinkOption.NOFOLLOW_LINKS);
    try (var directory = parent(file)) {
      return (FileChannel) directory.newByteChannel(file.getFileName(), all, only("rw-------"));
    }
  }

  @Override
  public void setAccess(Path file, FileAccess access) throws IOException {
    try (var directory = parent(file)) {
      access.applyTo(
          directory.getFileAttributeView(
              file.getFileName(), PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS));
    }
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    try (var source = parent(from);
        var target = parent(to)) {
      source.move(from.getFileName(), target, to.getFileName());
    }
  }

  @Override
  public void deleteIfExists(Path file) throws IOException {
    try (var directory = parent(file)) {
      directory.deleteFile(file.getFileName());
    } catch (NoSuchFileException _) {
      // As wanted.
    }
  }

  private static SecureDirectoryStream<Path> parent(Path file) throws IOException {
    return RootAccess.directory(parentOf(file));
  }
}
