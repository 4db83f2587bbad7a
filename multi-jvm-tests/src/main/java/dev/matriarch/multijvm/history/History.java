package dev.matriarch.multijvm.history;

import dev.matriarch.testkit.Acknowledgements;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** All operations of a run. Many threads may add to it. */
public final class History {
  /**
   * A moment by both clocks, with which times in logs are found.
   *
   * @param nanos of {@link System#nanoTime}
   * @param wallMillis since 1970, by this host's clock
   */
  public record Origin(long nanos, long wallMillis) {
    static Origin now() {
      return new Origin(System.nanoTime(), System.currentTimeMillis());
    }

    public Instant wall(long moment) {
      return Instant.ofEpochMilli(wallMillis).plusNanos(moment - nanos);
    }
  }

  /**
   * All that was acknowledged on a timeline before a moment was on the disk of every member then.
   *
   * @param moment of {@link System#nanoTime}
   */
  public record Copied(long moment, int timeline) {}

  private final Origin origin;
  private final List<Copied> copied;
  private final List<Operation> operations;

  private History(Origin origin, List<Copied> copied, List<Operation> operations) {
    this.origin = origin;
    this.copied = copied;
    this.operations = operations;
  }

  /** Empty; it begins now. */
  public History() {
    this(Origin.now(), new ArrayList<>(), new ArrayList<>());
  }

  /** Of these operations. */
  public static History of(Collection<Operation> operations) {
    return new History(Origin.now(), new ArrayList<>(), new ArrayList<>(operations));
  }

  public Origin origin() {
    return origin;
  }

  public synchronized void add(Operation operation) {
    operations.add(operation);
  }

  public synchronized void copied(Copied all) {
    copied.add(all);
  }

  /** When all that was acknowledged was everywhere. */
  public synchronized List<Copied> copied() {
    return List.copyOf(copied);
  }

  public Acknowledgements<Operation> acknowledgements() {
    return new Acknowledgements<>(
        snapshot().stream().filter(Operation::isAcknowledgedWrite).toList());
  }

  /** All so far, in the order of their completion. */
  public synchronized List<Operation> snapshot() {
    return operations.stream().sorted(Comparator.comparingLong(Operation::completed)).toList();
  }

  // --- files ------------------------------------------------------------------------------------

  /** Writes the origin, what was copied when, and each operation so far, a line each. */
  public void write(Path file) throws IOException {
    var lines = new ArrayList<Object>();
    lines.add(origin);
    lines.add(copied());
    lines.addAll(snapshot());
    Lines.write(file, lines);
  }

  /**
   * What {@link #write} has written.
   *
   * @throws IOException also if a line is something else; it says which
   */
  public static History read(Path file) throws IOException {
    try (var lines = Lines.open(file)) {
      var origin = lines.next(Origin.class).orElseThrow(() -> new IOException(file + " is empty"));
      var copied = lines.next(Copied[].class).stream().flatMap(Arrays::stream).toList();
      var operations = new ArrayList<Operation>();
      lines.forEach(Operation.class, operations::add);
      return new History(origin, new ArrayList<>(copied), operations);
    }
  }
}
