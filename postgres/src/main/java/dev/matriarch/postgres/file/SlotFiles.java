package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/**
 * Changes of {@code pg_replslot} that wait for a standby's next stop: PostgreSQL reads that
 * directory only when it starts. For any thread.
 */
public final class SlotFiles {
  private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}");
  private static final int TIMELINE_DIGITS = 8;

  /**
   * A slot of the primary.
   *
   * @param firstWalFile the oldest WAL segment that it needs
   * @param state the content of its state file
   */
  public record Copy(String name, String firstWalFile, ByteBuffer state) {}

  /**
   * What is to be changed.
   *
   * @param slotsMax {@code max_replication_slots}: with more slots PostgreSQL would not start
   */
  public record Change(List<Copy> add, Set<String> remove, int slotsMax) {}

  private final Path dataDir;
  private final AtomicReference<Optional<Change>> pending = new AtomicReference<>(Optional.empty());

  private volatile List<String> skipped = List.of();

  public SlotFiles(Path dataDir) {
    this.dataDir = dataDir;
  }

  public void schedule(Change change) {
    pending.set(Optional.of(change));
  }

  /** Why the last change did not add all its copies. */
  public List<String> skipped() {
    return skipped;
  }

  public void cancel() {
    skipped = List.of();
    pending.set(Optional.empty());
  }

  /** Why this copy would be unusable, or would keep PostgreSQL from starting. */
  public Optional<String> obstacle(Copy copy, int slotsMax) throws IOException {
    return reason(copy, slotsMax)
        .map(it -> "could not copy the logical replication slot %s: %s".formatted(copy.name(), it));
  }

  private Optional<String> reason(Copy copy, int slotsMax) throws IOException {
    var first = copy.firstWalFile().substring(TIMELINE_DIGITS);
    if (names(dataDir.resolve("pg_wal")).stream()
        .filter(SEGMENT.asMatchPredicate())
        .noneMatch(it -> it.substring(TIMELINE_DIGITS).compareTo(first) <= 0)) {
      return Optional.of("its consumer has yet to read WAL that this standby does not have");
    }
    var slots =
        names(dataDir.resolve("pg_replslot")).stream().filter(it -> !it.endsWith(".tmp")).count();
    return Optional.of("max_replication_slots is too low").filter(_ -> slots >= slotsMax);
  }

  /** Makes the pending change, if there is one. PostgreSQL must not be running. */
  public void apply() throws IOException {
    var change = pending.getAndSet(Optional.empty());
    if (change.isEmpty() || Files.notExists(dataDir.resolve("standby.signal"))) {
      return;
    }
    for (var name : change.get().remove()) {
      discard(name);
    }
    var obstacles = new ArrayList<String>();
    for (var copy : change.get().add()) {
      if (Files.notExists(directory(copy.name()))) {
        var obstacle = obstacle(copy, change.get().slotsMax());
        if (obstacle.isPresent()) {
          obstacles.add(obstacle.get());
        } else {
          add(copy);
        }
      }
    }
    skipped = List.copyOf(obstacles);
  }

  /** Removes a slot, if it exists. PostgreSQL must not be running. */
  public void discard(String name) throws IOException {
    if (Files.exists(directory(name))) {
      Files.move(directory(name), unfinished(name), StandardCopyOption.ATOMIC_MOVE);
      OwnedFile.syncDirectoryOf(directory(name));
    }
  }

  private void add(Copy copy) throws IOException {
    var like = Files.readAttributes(dataDir, PosixFileAttributes.class);
    var unfinished = Files.createDirectory(unfinished(copy.name()));
    Files.setPosixFilePermissions(unfinished, like.permissions());
    OwnedFile.replace(unfinished.resolve("state"), copy.state().array(), dataDir);
    var view =
        Files.getFileAttributeView(
            unfinished, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    if (!view.getOwner().equals(like.owner())) {
      view.setOwner(like.owner());
      view.setGroup(like.group());
    }
    Files.move(unfinished, directory(copy.name()), StandardCopyOption.ATOMIC_MOVE);
    OwnedFile.syncDirectoryOf(unfinished);
  }

  private Path directory(String name) {
    return dataDir.resolve("pg_replslot").resolve(name);
  }

  /** PostgreSQL removes such a directory when it starts (slot.c, StartupReplicationSlots). */
  private Path unfinished(String name) {
    return directory(name + ".tmp");
  }

  private static List<String> names(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.map(it -> String.valueOf(it.getFileName())).toList();
    }
  }
}
