package dev.matriarch.multijvm.history;

import dev.matriarch.testkit.Acknowledgements;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** All operations of a run. Many threads may add to it. */
public final class History {
  /**
   * One moment on both clocks, to match operations with log timestamps.
   *
   * @param nanos from {@link System#nanoTime}
   * @param wallMillis epoch milliseconds on this host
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
   * Records that every member has flushed all writes acknowledged on a timeline before a moment.
   *
   * @param moment from {@link System#nanoTime}
   */
  public record Copied(long moment, int timeline) {}

  private final Origin origin = Origin.now();
  private final List<Copied> copied = new ArrayList<>();
  private final List<Long> terminations = new ArrayList<>();
  private final List<Operation> operations = new ArrayList<>();

  public static History of(Collection<Operation> operations) {
    var history = new History();
    operations.forEach(history::add);
    return history;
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

  /** The moments at which all acknowledged writes were on all members. */
  public synchronized List<Copied> copied() {
    return List.copyOf(copied);
  }

  /** Records that a fault is about to end a session, whose commit then shows unconfirmed. */
  public synchronized void terminating(long moment) {
    terminations.add(moment);
  }

  public synchronized List<Long> terminations() {
    return List.copyOf(terminations);
  }

  public Acknowledgements<Operation> acknowledgements() {
    return new Acknowledgements<>(
        snapshot().stream().filter(Operation::isAcknowledgedWrite).toList());
  }

  /** All so far, in the order of their completion. */
  public synchronized List<Operation> snapshot() {
    return operations.stream().sorted(Comparator.comparingLong(Operation::completed)).toList();
  }

  /** What {@code history.jsonl} holds, one line each. */
  public List<Object> lines() {
    var lines = new ArrayList<Object>(List.of(origin, copied()));
    lines.addAll(snapshot());
    return lines;
  }
}
