package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the data directory aside, and renames a directory beside it into its place. Nothing is
 * deleted, and a repetition completes a swap that was interrupted at any point.
 *
 * @param controlDir the agent's own directory
 * @param name of the other directory, as the operator has given it
 */
public record DirectorySwap(Path dataDir, Path controlDir, String name) {
  private static final Logger LOG = LoggerFactory.getLogger(DirectorySwap.class);
  private static final Pattern MOVED_ASIDE = Pattern.compile("(/.+)" + MoveAside.SUFFIX);

  /** The name comes from a REST request, so only a sibling of the data directory is considered. */
  public Optional<Path> source() throws IOException {
    var place = place();
    try {
      var named = place.resolveSibling(name).normalize();
      var parent = named.getParent();
      if (parent == null || !parent.toRealPath().equals(place.getParent())) {
        return Optional.empty();
      }
      return Optional.of(place.resolveSibling(named.getFileName())).filter(it -> !it.equals(place));
    } catch (InvalidPathException | IOException _) {
      return Optional.empty();
    }
  }

  /** Whether the directory has already become the data directory. */
  public boolean isDone() throws IOException {
    var source = source();
    return source.isPresent()
        && Files.notExists(source.get(), LinkOption.NOFOLLOW_LINKS)
        && Files.exists(dataDir)
        && Files.exists(note())
        && Files.readString(note()).equals(identity(source.get(), dataDir));
  }

  /** Why the directory cannot take the place of the data directory. */
  public Optional<String> problem(String owner) throws IOException {
    if (source().isEmpty()) {
      return Optional.of("the directory must be beside the data directory %s".formatted(place()));
    }
    var source = source().get();
    var major = PgVersion.majorOf(source);
    if (!Files.isDirectory(source, LinkOption.NOFOLLOW_LINKS) || major.isEmpty()) {
      return Optional.of("%s is not a data directory".formatted(source));
    }
    var mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(source));
    if (!Files.getOwner(source).getName().equals(owner) || !mode.matches("rwx[r-]-[x-]---")) {
      return Optional.of(
          "%s must be owned by %s, and have the mode 0700 or 0750".formatted(source, owner));
    }
    var parent = DurableFiles.parentOf(source);
    for (var renamed : List.of(source, place())) {
      if (Files.exists(renamed) && !device(renamed).equals(device(parent))) {
        return Optional.of("%s is a mount point, and cannot be renamed".formatted(renamed));
      }
    }
    return Files.isWritable(parent)
        ? linkProblem(source, major.get())
        : Optional.of("the agent cannot write to " + parent);
  }

  private Optional<String> linkProblem(Path source, int major) throws IOException {
    for (var broken : BrokenLink.in(source)) {
      if (!wasRenamedBack(broken.link())) {
        return Optional.of(
            "%s points to %s, which does not have its files"
                .formatted(broken.link(), broken.target()));
      }
    }
    var shared = shared(source);
    for (var link : MoveAside.linksIn(source).keySet()) {
      var isWal = link.endsWith(WalLocation.LINK);
      // pg_upgrade leaves both versions in one tablespace directory, each in its own subdirectory.
      if (shared.contains(link.toRealPath())
          && (isWal || PgVersion.majorOf(dataDir).equals(Optional.of(major)))) {
        return Optional.of(
            "%s points to %s, which %s uses too. Give the new data its own copy."
                .formatted(link, link.toRealPath(), dataDir));
      }
    }
    return Optional.empty();
  }

  /** There must be no {@link #problem}, and PostgreSQL must be stopped in both directories. */
  public void run() throws IOException {
    var source = source().orElseThrow();
    var place = place();
    DurableFiles.replace(note(), identity(source, source));
    new MoveAside(dataDir).repairInterrupted();
    if (!DurableFiles.isEmptyOrAbsent(place)) {
      var now = LocalDateTime.now(ZoneId.systemDefault());
      new OwnDirectories(dataDir, controlDir).add(MoveAside.suffix(OwnDirectories.REPLACED, now));
      switch (new MoveAside(dataDir, shared(source)).run(OwnDirectories.REPLACED, now)) {
        case Outcome.Done(var where) -> LOG.warn("keeping the old data directory: {}", where);
        case Outcome.Failed(var reason) -> throw new IOException(reason);
      }
    }
    for (var link : MoveAside.linkPlaces(source)) {
      renameBack(link);
    }
    Files.move(source, place, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.syncDirectory(DurableFiles.parentOf(place));
    LOG.info("moved {} to {}", source, place);
  }

  /** Clones use the leader's tablespace paths, so those that were moved aside get theirs back. */
  private void renameBack(Path link) throws IOException {
    var original = original(link);
    if (original.isEmpty()) {
      return;
    }
    if (!wasRenamedBack(link)) {
      if (!DurableFiles.isEmptyOrAbsent(original.get())) {
        return;
      }
      Files.move(link.toRealPath(), original.get(), StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.syncDirectory(DurableFiles.parentOf(original.get()));
    }
    // Not in pg_tblspc, where PostgreSQL would find it after a crash.
    var parent = DurableFiles.parentOf(link);
    var temporary = (link.endsWith("pg_wal") ? link : parent).resolveSibling("matriarch.link");
    Files.deleteIfExists(temporary);
    Files.createSymbolicLink(temporary, original.get());
    Files.move(temporary, link, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.syncDirectory(parent);
  }

  /** Whether an interrupted swap has renamed the target, but has not changed the link. */
  private boolean wasRenamedBack(Path link) throws IOException {
    var original = original(link);
    return original.isPresent()
        && Files.notExists(link)
        && !DurableFiles.isEmptyOrAbsent(original.get())
        && !MoveAside.linksIn(place()).containsValue(original.get());
  }

  private static Optional<Path> original(Path link) throws IOException {
    if (!Files.isSymbolicLink(link)) {
      return Optional.empty();
    }
    var parts = MOVED_ASIDE.matcher(Files.readSymbolicLink(link).toString());
    return parts.matches() ? Optional.of(Path.of(parts.group(1))) : Optional.empty();
  }

  private Set<Path> shared(Path source) throws IOException {
    var targets = new HashSet<>(MoveAside.linksIn(source).values());
    targets.retainAll(MoveAside.linksIn(place()).values());
    return targets;
  }

  private Path place() throws IOException {
    return place(dataDir);
  }

  /** Where the data is. A symbolic link stays, also while its target is missing. */
  public static Path place(Path dataDir) throws IOException {
    if (Files.exists(dataDir)) {
      return dataDir.toRealPath();
    }
    var target =
        Files.isSymbolicLink(dataDir)
            ? dataDir.resolveSibling(Files.readSymbolicLink(dataDir))
            : dataDir;
    return DurableFiles.parentOf(target).toRealPath().resolve(target.getFileName());
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  /** A directory keeps its inode when it is renamed. */
  private static String identity(Path source, Path directory) throws IOException {
    return "%s %s\n".formatted(Files.getAttribute(directory, "unix:ino"), source);
  }

  private Path note() {
    return controlDir.resolve("swapped-directory");
  }
}
