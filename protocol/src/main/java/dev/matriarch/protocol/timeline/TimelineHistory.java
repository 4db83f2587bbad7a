package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The ancestors of a timeline and their fork positions, oldest first.
 *
 * <p>This is the content of PostgreSQL's file {@code <number>.history}. An empty history is valid:
 * the number was reserved and never used, or the timeline has no ancestor.
 */
public record TimelineHistory(List<Ancestor> ancestors) {
  public static final TimelineHistory EMPTY = new TimelineHistory(List.of());

  /**
   * An ancestor timeline.
   *
   * @param forkLsn where the next timeline begins; both share the WAL up to here
   */
  public record Ancestor(int timeline, Lsn forkLsn, String reason) {}

  public TimelineHistory {
    ancestors = List.copyOf(ancestors);
  }

  /**
   * Parses a history file. Each line has a timeline ID, an LSN and a reason, separated by white
   * space; blank lines and comments are ignored.
   *
   * @throws IllegalArgumentException if a line is invalid or the IDs are not increasing
   */
  public static TimelineHistory parse(String content) {
    var ancestors = new ArrayList<Ancestor>();
    for (var line : content.lines().map(String::strip).toList()) {
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      var ancestor = parseLine(line);
      if (!ancestors.isEmpty() && ancestor.timeline() <= ancestors.getLast().timeline()) {
        throw new IllegalArgumentException(
            "the timeline IDs in the history are not increasing: '%s'".formatted(line));
      }
      ancestors.add(ancestor);
    }
    return new TimelineHistory(ancestors);
  }

  /** Where this history leaves {@code timeline}; empty if it never was on it. */
  public Optional<Lsn> forkOf(int timeline) {
    return ancestors.stream()
        .filter(ancestor -> ancestor.timeline() == timeline)
        .map(Ancestor::forkLsn)
        .findFirst();
  }

  /** The ancestor on which the byte at {@code lsn} was written; empty after the last fork. */
  public Optional<Integer> ancestorAt(Lsn lsn) {
    var found = Optional.<Integer>empty();
    for (var ancestor : ancestors.reversed()) {
      if (lsn.compareTo(ancestor.forkLsn()) >= 0) {
        break;
      }
      found = Optional.of(ancestor.timeline());
    }
    return found;
  }

  private static Ancestor parseLine(String line) {
    var fields = line.split("\\s+", 3);
    try {
      var timeline = Integer.parseInt(fields[0]);
      if (timeline < 1 || fields.length < 2) {
        throw new IllegalArgumentException("the timeline ID or the LSN is missing");
      }
      return new Ancestor(timeline, Lsn.parse(fields[1]), fields.length > 2 ? fields[2] : "");
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "invalid line in a timeline history file: '%s'".formatted(line), e);
    }
  }
}
