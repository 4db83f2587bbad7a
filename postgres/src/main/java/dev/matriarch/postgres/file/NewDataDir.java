package dev.matriarch.postgres.file;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * An empty directory that is about to be filled, and can be reset if that fails.
 *
 * @param existed the empty directory was already there
 * @param wal the separate WAL directory, if that was empty too
 */
public record NewDataDir(Path path, boolean existed, Optional<EmptyWal> wal) {
  /** The device tells whether another disk was mounted there during the attempt. */
  public record EmptyWal(Path path, Object device) {}

  private static final Pattern EXISTS = Pattern.compile("(?i)(file|already) exists");

  /** The prepared directory, or the reason why it cannot be used. */
  public sealed interface Preparation {
    record Ready(NewDataDir directory) implements Preparation {}

    record Refused(String reason) implements Preparation {}
  }

  /** Makes the directory if it is absent, mode 0700, owned by {@code osUser}. */
  public static Preparation prepare(Path path, Optional<String> osUser) throws IOException {
    return prepare(path, osUser, Optional.empty());
  }

  /** For a program that links {@code pg_wal} to this directory. */
  public static Preparation prepare(Path path, Optional<String> osUser, Optional<Path> walDir)
      throws IOException {
    if (!DurableFiles.isEmptyOrAbsent(path)) {
      return new Preparation.Refused(
          "%s is not empty; nothing was changed. Move it aside first.".formatted(path));
    }
    var existed = Files.exists(path, LinkOption.NOFOLLOW_LINKS);
    if (!existed) {
      var parent = DurableFiles.parentOf(path);
      if (!Files.isDirectory(parent)) {
        return new Preparation.Refused(
            "%s does not exist. Create it, or correct postgresql.data_dir.".formatted(parent));
      }
      var mode = PosixFilePermissions.fromString("rwx------");
      var owner = OsUser.fileOwner(osUser);
      Files.createDirectory(path, PosixFilePermissions.asFileAttribute(mode));
      if (owner.isPresent()) {
        owner.get().own(path);
      }
    }
    var wal =
        walDir.isPresent() && DurableFiles.isEmptyOrAbsent(walDir.get())
            ? Optional.of(new EmptyWal(walDir.get(), deviceOf(walDir.get())))
            : Optional.<EmptyWal>empty();
    return new Preparation.Ready(new NewDataDir(path, existed, wal));
  }

  private static Object deviceOf(Path directory) throws IOException {
    return Files.exists(directory)
        ? Files.getAttribute(directory, "unix:dev")
        : deviceOf(DurableFiles.parentOf(directory));
  }

  /**
   * Runs an operator's script. Some need the directory, but those written for Patroni may create
   * it. A script runs without it only after refusing it, because one that ignores a failed {@code
   * cd} would work in the wrong place.
   */
  public Outcome fillBy(Supplier<Outcome> script) {
    var outcome = script.get();
    if (existed) {
      return outcome;
    }
    try {
      if (outcome instanceof Outcome.Failed(var reason)
          && EXISTS.matcher(reason).find()
          && DurableFiles.isEmptyOrAbsent(path)) {
        DurableFiles.delete(path);
        outcome = script.get();
      }
      if (DurableFiles.isEmptyOrAbsent(path)) {
        DurableFiles.delete(path); // so that the next attempt starts like this one
      } else if (outcome instanceof Outcome.Done
          && Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
        liftNestedCopy();
        if (!PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
            .equals("rwxr-x---")) {
          Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
        }
      }
      return outcome;
    } catch (IOException e) {
      return new Outcome.Failed("could not prepare %s: %s".formatted(path, e));
    }
  }

  /** {@code cp -a BACKUP DIRECTORY} creates a subdirectory if the directory exists. */
  private void liftNestedCopy() throws IOException {
    var entries = list(path);
    var nested = entries.getFirst();
    if (entries.size() == 1
        && !Files.isSymbolicLink(nested)
        && Files.exists(nested.resolve("PG_VERSION"))) {
      // It may have the name of one of its entries, such as "base".
      var renamed = Files.move(nested, path.resolve("matriarch.nested"));
      for (var entry : list(renamed)) {
        Files.move(entry, path.resolve(renamed.relativize(entry)));
      }
      DurableFiles.delete(renamed);
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.toList();
    }
  }

  /** Removes everything that was created since {@link #prepare}. */
  public void undo() throws IOException {
    // The WAL goes first, because after a crash only the link shows whose it is.
    if (wal.isPresent() && hasFilled(wal.get())) {
      DurableFiles.deleteContent(wal.get().path());
    }
    DurableFiles.deleteContent(path);
    if (!existed) {
      DurableFiles.delete(path);
    }
  }

  /** initdb and pg_basebackup create the link only after they have found the directory empty. */
  private boolean hasFilled(EmptyWal empty) throws IOException {
    var link = path.resolve("pg_wal");
    return Files.exists(link)
        && Files.exists(empty.path())
        && Files.isSameFile(link, empty.path())
        && deviceOf(empty.path()).equals(empty.device());
  }
}
