package dev.matriarch.simulator.basis;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.ArrayList;
import java.util.List;

/**
 * The write-ahead log that a node holds.
 *
 * @param branches where each timeline of it begins, the oldest first
 * @param end bytes
 */
public record Wal(String systemIdentifier, List<Branch> branches, long end) {
  /**
   * A timeline.
   *
   * @param promotionId a unique ID of the promotion or manual start, which distinguishes timelines
   *     with the same number; PostgreSQL has no such ID
   */
  public record Branch(int timeline, long from, long promotionId) {}

  public Wal {
    branches = List.copyOf(branches);
  }

  public static Wal initial(String systemIdentifier) {
    return new Wal(systemIdentifier, List.of(new Branch(1, 0, 0)), 100);
  }

  public int timeline() {
    return branches.getLast().timeline();
  }

  public Position position() {
    return new Position(timeline(), new Lsn(end));
  }

  public Wal grown(long bytes) {
    return new Wal(systemIdentifier, branches, end + bytes);
  }

  /** The WAL truncated at {@code earlier}; unchanged if that precedes its start. */
  public Wal upTo(long earlier) {
    var known = branches.stream().filter(it -> it.from() <= earlier).toList();
    return known.isEmpty() ? this : new Wal(systemIdentifier, known, Math.min(end, earlier));
  }

  /** Whether its newest timeline is {@code timeline}, and had begun at {@code earlier}. */
  public boolean mayEndAt(int timeline, long earlier) {
    return timeline() == timeline && branches.getLast().from() <= earlier;
  }

  /** The WAL truncated at {@code earlier}, which must be on its newest timeline. */
  public Wal until(long earlier) {
    return new Wal(systemIdentifier, branches, earlier);
  }

  public Wal promoted(int timeline, long promotionId) {
    var more = new ArrayList<>(branches);
    more.add(new Branch(timeline, end, promotionId));
    return new Wal(systemIdentifier, more, end);
  }

  /** This WAL, extended by a random part of the rest of {@code longer}. */
  public Wal partOf(Wal longer, Dice dice) {
    if (!branches.equals(longer.branches())) {
      return longer;
    }
    return new Wal(systemIdentifier, branches, dice.between(end, longer.end()));
  }

  /** The end of its WAL on {@code timeline}; -1 if that is not in its history. */
  public long reaches(int timeline) {
    for (var i = 0; i < branches.size(); i++) {
      if (branches.get(i).timeline() == timeline) {
        return i + 1 < branches.size() ? branches.get(i + 1).from() : end;
      }
    }
    return -1;
  }

  /** The content of its timeline history file. */
  public TimelineHistory history() {
    var ancestors = new ArrayList<TimelineHistory.Ancestor>();
    for (var i = 1; i < branches.size(); i++) {
      var left = new Lsn(branches.get(i).from());
      ancestors.add(new TimelineHistory.Ancestor(branches.get(i - 1).timeline(), left, ""));
    }
    return new TimelineHistory(ancestors);
  }

  /** The WAL as PostgreSQL sees it, with timelines identified only by their numbers. */
  public Wal asNumbered() {
    var numbered = new ArrayList<Branch>();
    for (var branch : branches) {
      if (numbered.isEmpty() || numbered.getLast().timeline() != branch.timeline()) {
        numbered.add(new Branch(branch.timeline(), branch.from(), 0));
      }
    }
    return new Wal(systemIdentifier, numbered, end);
  }

  /** The longest common prefix. */
  public Wal commonWith(Wal other) {
    var common = new ArrayList<Branch>();
    while (common.size() < Math.min(branches.size(), other.branches.size())
        && branches.get(common.size()).equals(other.branches.get(common.size()))) {
      common.add(branches.get(common.size()));
    }
    var timeline = common.getLast().timeline();
    return new Wal(systemIdentifier, common, Math.min(reaches(timeline), other.reaches(timeline)));
  }

  /**
   * Whether PostgreSQL lets a standby with this WAL connect to a server with {@code other}. It
   * compares only timeline numbers, so it also serves a diverged standby, up to the fork.
   */
  public boolean isServedBy(Wal other) {
    return systemIdentifier.equals(other.systemIdentifier) && other.reaches(timeline()) >= 0;
  }

  /** Whether a node with this log can follow one with {@code other} by streaming alone. */
  public boolean isPrefixOf(Wal other) {
    var known = branches.size();
    var leaves = other.branches.size() > known ? other.branches.get(known).from() : other.end;
    return systemIdentifier.equals(other.systemIdentifier)
        && known <= other.branches.size()
        && branches.equals(other.branches.subList(0, known))
        && end <= leaves;
  }
}
