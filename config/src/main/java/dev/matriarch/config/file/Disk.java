package dev.matriarch.config.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * File system operations as single steps, so that tests can replay a crash between any two.
 *
 * <p>Only {@link Output#fsync} makes content durable, and only {@link #fsyncDirectory} makes names
 * durable.
 */
public interface Disk {
  /**
   * Creates the directory and its missing parents, accessible to this user only; durable on return.
   */
  void createDirectories(Path directory) throws IOException;

  /**
   * Locks {@code file} until the result is closed or the process exits.
   *
   * @throws FileInUseException if it is already locked
   */
  Closeable lock(Path file) throws IOException;

  /** The whole content; empty if there is no such file. */
  Optional<byte[]> read(Path file) throws IOException;

  /** A new file, readable for this user only; fails if it exists. */
  Output create(Path file) throws IOException;

  /** Follows no link in the place of the file. */
  void setAccess(Path file, FileAccess access) throws IOException;

  /** Renames atomically, replacing an existing file. */
  void rename(Path from, Path to) throws IOException;

  void deleteIfExists(Path file) throws IOException;

  void fsyncDirectory(Path directory) throws IOException;

  /** A file that is open for writing. */
  interface Output extends Closeable {
    void write(byte[] content) throws IOException;

    void fsync() throws IOException;
  }
}
