package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Optional;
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
    if (!Files.isDirectory(source, LinkOption.NOFOLLOW_LINKS)
        || PgVersion.majorOf(source).isEmpty()) {
      return Optional.of("%s is not a data directory".formatted(source));
    }
    var mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(source));
    if (!Files.getOwner(source).getName().equals(owner) || !mode.matches("rwx[r-]-[x-]---")) {
      return Optional.of(
          "%s must be owned by %s, and have the mode 0700 or 0750".formatted(source, owner));
    }
    return LayoutRules.obstacleToSwap(DataLayout.of(dataDir), DataLayout.of(source));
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
      var shared = LayoutRules.shared(DataLayout.of(dataDir), DataLayout.of(source));
      switch (new MoveAside(dataDir, shared).run(OwnDirectories.REPLACED, now)) {
        case Outcome.Done(var where) -> LOG.warn("keeping the old data directory: {}", where);
        case Outcome.Failed(var reason) -> throw new IOException(reason);
      }
    }
    DirectoryMover.perform(MovePlan.toSwapIn(DataLayout.of(source), DataLayout.of(dataDir)));
    LOG.info("moved {} to {}", source, place);
  }

  private Path place() throws IOException {
    return DataLayout.place(dataDir);
  }

  /** A directory keeps its inode when it is renamed. */
  private static String identity(Path source, Path directory) throws IOException {
    return "%s %s\n".formatted(Files.getAttribute(directory, "unix:ino"), source);
  }

  private Path note() {
    return controlDir.resolve("swapped-directory");
  }
}
