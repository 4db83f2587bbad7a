package dev.matriarch.persistence.file;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.Disk;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.file.FileInUseException;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterState;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.UUID;

/**
 * The voter state file, locked by one process at a time.
 *
 * <p>The state that it returns is durable, and it refuses a write that would retract a promise.
 * After a failed write the disk has the old or the new state, until the write is repeated. Its
 * methods block, and are not thread-safe.
 */
public final class StateFile implements Closeable {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Path path;
  private final StateDocument document;
  private final AtomicWriter file;
  private final Closeable lock;
  private Stored stored;

  private StateFile(
      Path path, StateDocument document, AtomicWriter file, Closeable lock, Stored stored) {
    this.path = path;
    this.document = document;
    this.file = file;
    this.lock = lock;
    this.stored = stored;
  }

  /**
   * Opens the file, or creates it with a new voter ID.
   *
   * @throws FileInUseException if another agent has it open
   * @throws UnusableFileException if it is damaged or belongs to another member; it is left
   *     unchanged
   * @throws IOException if it cannot be read or written
   */
  public static StateFile open(Disk disk, Path path, String scope, NodeId node) throws IOException {
    return open(disk, path, scope, node, "");
  }

  /**
   * Opens or creates the file.
   *
   * @param prefix of a new voter ID while the cluster is leaving etcd, and otherwise empty. With a
   *     prefix, the data keeps the fixed incarnation that it has with etcd
   */
  public static StateFile open(Disk disk, Path path, String scope, NodeId node, String prefix)
      throws IOException {
    var absolute = path.toAbsolutePath();
    try {
      disk.createDirectories(FileDisk.parentOf(absolute));
      var lock = disk.lock(absolute);
      try {
        var document = new StateDocument(absolute, scope, node);
        var file = writer(disk, absolute);
        var stored = readOrBegin(document, file, node, prefix);
        return new StateFile(absolute, document, file, lock, stored);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (FileInUseException | UnusableFileException e) {
      throw e;
    } catch (IOException e) {
      throw new IOException("could not use %s: %s".formatted(absolute, describe(e)), e);
    }
  }

  /**
   * Whether the file contains a cluster record; true if it cannot be read. Safe to call while an
   * agent has it open.
   */
  public static boolean knowsCluster(Path path, String scope, NodeId node) {
    try {
      var found = new FileDisk().read(path);
      return found.isPresent()
          && new StateDocument(path, scope, node).decode(found.get()).state().record().isPresent();
    } catch (IOException e) {
      return true;
    }
  }

  /** Its temporary name is not the usual one, so that no cleanup can disturb a vote. */
  static AtomicWriter writer(Disk disk, Path path) {
    return AtomicWriter.at(path).on(disk).through(path.getFileName() + ".tmp");
  }

  private static Stored readOrBegin(
      StateDocument document, AtomicWriter file, NodeId node, String prefix) throws IOException {
    var found = file.disk().read(file.path());
    var stored = found.isPresent() ? document.decode(found.get()) : fresh(node, prefix);

    // Rewrite an existing file too. After a crash or a failed fsync that followed the rename, it
    // may exist only in the page cache.
    file.replace(found.isPresent() ? found.get() : document.encode(stored));
    return stored;
  }

  private static Stored fresh(NodeId node, String prefix) {
    var store = new StoreId(prefix + UUID.randomUUID().toString());
    var incarnation = prefix.isEmpty() ? RANDOM.nextLong() : Incarnation.OF_MEMBER;
    return new Stored(1, VoterState.fresh(node, store, incarnation));
  }

  /** What is on disk. */
  public Stored stored() {
    return stored;
  }

  /**
   * Durable on return.
   *
   * @throws IOException if it may not have been written
   * @throws IllegalArgumentException if {@code revision} is not the stored one plus 1
   * @throws IllegalStateException if the state has another voter ID or retracts a promise
   */
  public void save(long revision, VoterState state) throws IOException {

    if (revision != stored.revision() + 1) {
      throw new IllegalArgumentException(
          "%s has revision %d, cannot write %d".formatted(path, stored.revision(), revision));
    }
    refuseForgetting(state);
    var next = new Stored(revision, state);
    try {
      file.replace(document.encode(next));
    } catch (IOException e) {
      throw new IOException("could not write %s: %s".formatted(path, describe(e)), e);
    }
    stored = next;
  }

  /** The message of some exceptions is only a path, so their type is added. */
  private static String describe(IOException e) {
    return e instanceof FileSystemException
        ? e.getClass().getSimpleName() + " " + e.getMessage()
        : String.valueOf(e.getMessage());
  }

  private void refuseForgetting(VoterState state) {
    var old = stored.state();
    if (!state.voter().equals(old.voter()) || old.promised().isAbove(state.promised())) {
      throw new IllegalStateException(
          "%s has store %s and promise %s, cannot go to store %s and promise %s"
              .formatted(path, old.voter(), old.promised(), state.voter(), state.promised()));
    }
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
