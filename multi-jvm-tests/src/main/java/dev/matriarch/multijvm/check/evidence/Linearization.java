package dev.matriarch.multijvm.check.evidence;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks linearizability: searches for an order of the accesses to one register that explains all
 * responses, with each taking effect between its invocation and its response.
 *
 * <p>This is the algorithm of Wing and Gong (Testing and Verifying Concurrent Objects, Journal of
 * Parallel and Distributed Computing 17, 1993) with Lowe's memoization (Testing for
 * Linearizability, Concurrency and Computation 29, 2017): a state with the same linearized accesses
 * and the same value is explored only once. Each register is checked separately, as Horn and
 * Kroening justify (Faster Linearizability Checking via P-Compositionality, FORTE 2015).
 *
 * <p>An access with an unknown outcome may take effect at any time after its invocation, or never.
 */
public final class Linearization {
  /** The result of a search. */
  public enum Result {
    FOUND,
    IMPOSSIBLE,
    /** The limit on cached states was reached. */
    GAVE_UP
  }

  /** The default limit on cached states, which take about 100 bytes each. */
  public static final int MEMORY = 400_000;

  private static final int HEAD = 0;

  private record Reached(BitSet taken, OptionalLong held) {}

  /** A linearized access, with the previous value for backtracking. */
  private record Taken(int access, OptionalLong before) {}

  private final List<Access> accesses;
  private final int memory;

  // A doubly linked list of the events not yet linearized, in time order. Event 0 is the head,
  // events 1 to size are invocations, and event size + n is the response to invocation n.
  private final int[] next;
  private final int[] previous;

  private final BitSet taken = new BitSet();
  private final Deque<Taken> path = new ArrayDeque<>();
  private final Set<Reached> reached = new HashSet<>();
  private OptionalLong held;

  private Linearization(List<Access> accesses, OptionalLong first, int memory) {
    this.accesses = accesses;
    this.held = first;
    this.memory = memory;
    this.next = new int[2 * accesses.size() + 1];
    this.previous = new int[2 * accesses.size() + 1];
    link();
  }

  /**
   * Searches for a linearization.
   *
   * @param first the register's initial value; empty if unknown
   */
  static Result of(List<Access> accesses, OptionalLong first) {
    return of(accesses, first, MEMORY);
  }

  /**
   * Searches with another limit.
   *
   * @param memory the maximum number of cached states
   */
  public static Result of(List<Access> accesses, OptionalLong first, int memory) {
    return new Linearization(withoutUnseen(accesses), first, memory).search();
  }

  /**
   * Drops indeterminate accesses whose value was never observed. Any linearization stays valid
   * without them, because only an unconditional write can follow one.
   */
  private static List<Access> withoutUnseen(List<Access> accesses) {
    var seen =
        accesses.stream()
            .map(Access::needs)
            .flatMap(it -> it.stream().boxed())
            .collect(Collectors.toSet());
    Predicate<Access> kept = it -> it.isKnown() || seen.contains(it.leaves());
    var left = accesses.stream().filter(kept).toList();
    return left.size() == accesses.size() ? left : withoutUnseen(left);
  }

  private void link() {
    var events = new ArrayList<Integer>();
    for (var access = 0; access < accesses.size(); access++) {
      events.add(call(access));
      if (accesses.get(access).isKnown()) {
        events.add(answer(access));
      }
    }
    // On equal times invocations come first, so that the two accesses count as concurrent.
    events.sort(Comparator.comparingLong(this::moment).thenComparing(Comparator.naturalOrder()));
    var last = HEAD;
    for (var event : events) {
      next[last] = event;
      previous[event] = last;
      last = event;
    }
    next[last] = HEAD;
    previous[HEAD] = last;
  }

  private static int call(int access) {
    return access + 1;
  }

  private int answer(int access) {
    return accesses.size() + access + 1;
  }

  private long moment(int event) {
    return event <= accesses.size()
        ? accesses.get(event - 1).invoked()
        : accesses.get(event - accesses.size() - 1).completed();
  }

  private Result search() {
    var open = (int) accesses.stream().filter(Access::isKnown).count();
    var event = next[HEAD];
    while (open > 0) {
      if (event == HEAD || event > accesses.size()) {
        // All invocations before this response have been tried, so backtrack.
        if (path.isEmpty()) {
          return Result.IMPOSSIBLE;
        }
        var last = path.pop();
        giveBack(last);
        open += accesses.get(last.access()).isKnown() ? 1 : 0;
        event = next[call(last.access())];
      } else if (isNew(event - 1)) {
        if (reached.size() > memory) {
          return Result.GAVE_UP;
        }
        take(event - 1);
        open -= accesses.get(event - 1).isKnown() ? 1 : 0;
        event = next[HEAD];
      } else {
        event = next[event];
      }
    }
    return Result.FOUND;
  }

  /** Whether the access is legal now and leads to an unvisited state, which is then cached. */
  private boolean isNew(int access) {
    var needs = accesses.get(access).needs();
    if (needs.isPresent() && held.isPresent() && needs.getAsLong() != held.getAsLong()) {
      return false;
    }
    var then = (BitSet) taken.clone();
    then.set(access);
    return reached.add(new Reached(then, OptionalLong.of(accesses.get(access).leaves())));
  }

  private void take(int access) {
    path.push(new Taken(access, held));
    taken.set(access);
    held = OptionalLong.of(accesses.get(access).leaves());
    unlink(call(access));
    if (accesses.get(access).isKnown()) {
      unlink(answer(access));
    }
  }

  private void giveBack(Taken last) {
    taken.clear(last.access());
    held = last.before();
    // Relink in reverse order, so that each event's saved neighbors are valid.
    if (accesses.get(last.access()).isKnown()) {
      relink(answer(last.access()));
    }
    relink(call(last.access()));
  }

  private void unlink(int event) {
    next[previous[event]] = next[event];
    previous[next[event]] = previous[event];
  }

  private void relink(int event) {
    next[previous[event]] = event;
    previous[next[event]] = event;
  }
}
