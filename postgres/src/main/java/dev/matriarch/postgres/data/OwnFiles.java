package dev.matriarch.postgres.data;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entries of a data directory that are not the cluster's data: settings, certificates, logs,
 * and other files that were put there. pg_rewind would replace them with the leader's, delete them,
 * or fail on them.
 *
 * <p>They wait beside the data directory while it runs. They are only renamed, so each keeps its
 * type, owner and mode, and is whole in one of the two places after a power loss.
 */
public record OwnFiles(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(OwnFiles.class);

  /** A link may lead to a large tree, or form a cycle. */
  private static final int COPIES_MAX = 1000;

  private static final long COPY_BYTES_MAX = 256 << 10;

  /**
   * Makes the plain, writable copies that {@link #setAside} leaves in place of the files. pg_rewind
   * reads the configuration, and may need a certificate or a script from here. All that needs disk
   * space happens here, while the data is not yet marked as being rebuilt.
   */
  void prepare() throws IOException {
    var aside = aside();
    if (!DurableFiles.isEmptyOrAbsent(aside)) {
      var now = LocalDateTime.now(ZoneId.systemDefault());
      var older = MoveAside.beside(aside, MoveAside.suffix("old", now));
      DirectoryMover.rename(aside, older);
      LOG.warn("keeping the files that an earlier rewind has left in {}", older);
    }
    remove(copies());
    var layout = DataLayout.of(dataDir);
    var queue = new ArrayDeque<>(LayoutRules.keptInRewind(layout));
    if (!queue.isEmpty()) {
      restrict(Files.createDirectories(aside), true);
    }
    restrict(Files.createDirectory(copies()), true);
    for (var n = 0; n < COPIES_MAX && !queue.isEmpty(); n++) {
      var path = queue.remove();
      var copy = copies().resolve(layout.data().path().relativize(path));
      if (!Files.isReadable(path)) {
        continue;
      }
      if (Files.isDirectory(path)) {
        restrict(Files.createDirectory(copy), true);
        list(path).stream()
            .filter(it -> !FileClass.isLog(path) && !FileClass.isLog(it))
            .forEach(queue::add);
      } else if (Files.isRegularFile(path)
          && (FileClass.isConfiguration(path) || Files.size(path) <= COPY_BYTES_MAX)) {
        restrict(Files.copy(path, copy), Files.isExecutable(path));
      }
    }
  }

  /** The rebuild marker must be set from before this call until after {@link #putBack}. */
  void setAside() throws IOException {
    var aside = aside();
    var layout = DataLayout.of(dataDir);
    var kept = LayoutRules.keptInRewind(layout);
    var staying =
        layout.entries().stream()
            .filter(it -> it.type().survivesRewind() && !kept.contains(it.path()))
            .map(DataLayout.Entry::path)
            .toList();
    if (!staying.isEmpty()) {
      LOG.warn(
          "pg_rewind may replace or delete {}, which cannot be renamed into {}", staying, aside);
    }
    if (!kept.isEmpty()) {
      DurableFiles.syncDirectory(DurableFiles.parentOf(aside));
      kept.forEach(it -> replaceByCopy(it, aside));
      DurableFiles.syncDirectory(aside);
      DurableFiles.syncDirectory(dataDir);
    }
    remove(copies());
  }

  /** Frees the space that {@link #prepare} has taken for a rewind that did not begin. */
  void removeUnused() throws IOException {
    remove(copies());
    if (DurableFiles.isEmptyOrAbsent(aside())) {
      Files.deleteIfExists(aside());
    }
  }

  private void replaceByCopy(Path entry, Path aside) {
    try {
      DirectoryMover.moveInto(aside, entry);
      var copy = copies().resolve(name(entry));
      if (Files.exists(copy)) {
        DirectoryMover.moveInto(dataDir, copy);
      }
    } catch (IOException e) {
      // A bind mount has the same device number.
      LOG.warn("pg_rewind may replace or delete {}: {}", entry, e.toString());
    }
  }

  /** Replaces what is in their place. It can be repeated after an interruption at any step. */
  public void putBack() throws IOException {
    var aside = aside();
    if (Files.exists(aside)) {
      for (var entry : list(aside)) {
        remove(dataDir.resolve(name(entry)));
        DirectoryMover.moveInto(dataDir, entry);
      }
      DurableFiles.syncDirectory(dataDir);
      DurableFiles.delete(aside);
    }
  }

  /** pg_basebackup omits links, so a clone gets those of the data that it replaces. */
  void inheritLinks() {
    try {
      var replaced =
          new MoveAside(dataDir)
              .earlier().reversed().stream()
                  .filter(it -> name(it).endsWith("." + OwnDirectories.REPLACED))
                  .findFirst();
      for (var old : replaced.isPresent() ? list(replaced.get()) : List.<Path>of()) {
        var link = dataDir.resolve(name(old));
        if (Files.isSymbolicLink(old)
            && FileClass.of(old).survivesRewind()
            && Files.notExists(link, LinkOption.NOFOLLOW_LINKS)) {
          Files.createSymbolicLink(link, Files.readSymbolicLink(old));
        }
      }
      DurableFiles.syncDirectory(dataDir);
    } catch (IOException e) {
      LOG.warn("could not recreate the symbolic links of {}: {}", dataDir, e.toString());
    }
  }

  private Path aside() throws IOException {
    return Path.of(dataDir.toRealPath() + ".own-files");
  }

  private Path copies() {
    return AtomicWriter.unfinished(dataDir.resolve("own-files"));
  }

  private void restrict(Path path, boolean isExecutable) throws IOException {
    var mode = isExecutable ? "rwx------" : "rw-------";
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    Files.setOwner(path, Files.getOwner(dataDir));
  }

  private static void remove(Path path) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      DurableFiles.deleteContent(path);
    }
    Files.deleteIfExists(path);
  }

  private static List<Path> list(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }

  private static String name(Path path) {
    return String.valueOf(path.getFileName());
  }
}
