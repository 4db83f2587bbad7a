package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Tracks the commits acknowledged in synchronous mode, and checks that no winner lacks one. */
final class Commits {
  private record Winner(NodeTerm who, Wal wal) {}

  private record NodeTerm(ElectionHost host, long term) {}

  private final ElectionWorld world;

  /** The end of the acknowledged WAL, by timeline and by the term of its leader. */
  private final Map<Integer, Map<Long, Long>> acknowledged = new TreeMap<>();

  /** The term of the newest leadership on each timeline. */
  private final Map<Integer, Long> terms = new TreeMap<>();

  /** The copies that the last chosen synchronous set of each timeline requires. */
  private final Map<Integer, Integer> guaranteed = new TreeMap<>();

  private Optional<Winner> newest = Optional.empty();
  private long count;

  /** The first term in which a set had a standby, since an operator last gave up commits. */
  private Optional<Long> standbySince = Optional.empty();

  /** The newest term at that time. Earlier leaders may still have records chosen. */
  private long givenUpIn;

  /** Set while every commit is on a healthy voter, so that even a forced failover loses none. */
  boolean areAllOnVoters;

  Commits(ElectionWorld world) {
    this.world = world;
  }

  /** Drops the tracked commits, because an operator has replaced the data. */
  void forget() {
    acknowledged.clear();
    suspend();
  }

  /** Gives up the commits that a forced or asynchronous leader does not have, and no others. */
  void keepThoseOf(ElectionHost leader) {
    if (areAllOnVoters) {
      lackedBy(leader)
          .ifPresent(it -> {
            throw new Violation("a forced failover discards commits that a voter has: " + it);
          });
    }
    acknowledged.forEach((timeline, byTerm) -> {
      long has = leader.postgres.wal.map(it -> it.reaches(timeline)).orElse(-1L);
      byTerm.replaceAll((_, end) -> Math.min(end, has));
    });
    suspend();
  }

  /** Tracks no further commits until the next synchronous set is chosen. */
  private void suspend() {
    standbySince = Optional.empty();
    givenUpIn = world.hosts().stream().mapToLong(it -> it.disk.promised().term()).max().orElse(0);
    guaranteed.clear();
    newest = Optional.empty();
  }

  void chosen(ClusterRecord record) {
    if (record.sync().isPresent()) {
      guaranteed.put(record.timeline(), record.sync().get().copies());
      if (record.sync().get().copies() > 1
          && !record.awaitsFirstLeader()
          && record.term() >= givenUpIn) {
        standbySince = standbySince.or(() -> Optional.of(record.term()));
      }
    }
  }

  private boolean requiresStandby(ElectionHost primary) {
    return switch (world.syncConfig.lasting()) {
      case OFF -> false;
      case AFTER_FIRST_STANDBY ->
          standbySince
              .filter(it -> terms.getOrDefault(primary.postgres.timeline(), 0L) >= it)
              .isPresent();
      case ALWAYS -> true;
    };
  }

  long count() {
    return count;
  }

  /** Describes acknowledged WAL that {@code host} is missing, if any. */
  Optional<String> lackedBy(ElectionHost host) {
    for (var timeline : acknowledged.keySet()) {
      var has = host.postgres.wal.map(it -> it.reaches(timeline)).orElse(-1L);
      if (has < newestOn(timeline)) {
        return Optional.of(
            "%s has %d of timeline %d, and %d was acknowledged"
                .formatted(host.id, has, timeline, newestOn(timeline)));
      }
    }
    return Optional.empty();
  }

  /** Without a copy no member can be elected, so no other check would report the loss. */
  void requireCopy() {
    Violation.require(
        world.hosts().stream().anyMatch(it -> lackedBy(it).isEmpty()),
        () -> "no member has all acknowledged commits");
  }

  void acknowledged(ElectionHost host) {
    var upTo = host.postgres.replication.acknowledgeable();
    if (upTo.isEmpty()) {
      return;
    }
    Violation.require(
        !requiresStandby(host)
            || host.postgres.replication.confirming(upTo.get()).findAny().isPresent(),
        () -> host.id + " acknowledges an unreplicated commit in strict mode");
    world.sites.acknowledged(host, upTo.get());
    if (!world.referee.guaranteesCommits()) {
      return;
    }
    var timeline = host.postgres.timeline();
    var end = upTo.get();
    if (!guaranteed.containsKey(timeline) || end <= newestOn(timeline)) {
      return;
    }
    var copies = 1 + host.postgres.replication.confirming(end).count();
    Violation.require(
        copies >= guaranteed.getOrDefault(timeline, 1),
        () ->
            "on %s, %d was acknowledged with %d of %d copies"
                .formatted(host.id, end, copies, guaranteed.get(timeline)));
    count++;
    acknowledged
        .computeIfAbsent(timeline, _ -> new TreeMap<>())
        .put(terms.getOrDefault(timeline, 0L), end);
    newest
        .filter(it -> it.who().term() > terms.getOrDefault(timeline, 0L))
        .ifPresent(it ->
            Violation.require(
                it.wal().reaches(timeline) >= end,
                () ->
                    "%s acknowledges %d on timeline %d behind %s of term %d"
                        .formatted(host.id, end, timeline, it.who().host().id, it.who().term())));
  }

  private long newestOn(int timeline) {
    return acknowledged.getOrDefault(timeline, Map.of()).values().stream()
        .mapToLong(Long::longValue)
        .max()
        .orElse(-1);
  }

  /**
   * Checks that a new leader has the commits of all earlier terms. It may learn of its win after a
   * higher term has begun. It need not have that term's commits, since it can acknowledge none.
   */
  void elected(ElectionHost host, ClusterRecord record) {
    terms.merge(record.timeline(), record.term(), Math::max);
    // A paused leader keeps its lease between the two renames of a swap, and may be reelected then.
    var isSwapping =
        record.isPaused() && host.postgres.wal.isEmpty() && world.replacements.protects(host);
    if (record.sync().isEmpty() || !world.referee.guaranteesCommits() || isSwapping) {
      return;
    }
    var wal =
        host.postgres.wal.orElseThrow(() -> new Violation(host.id + " is the leader without data"));
    acknowledged.forEach((timeline, byTerm) ->
        byTerm.forEach((term, end) ->
            Violation.require(
                term >= record.term() || wal.reaches(timeline) >= end,
                () ->
                    "%s is elected in term %d with %d of timeline %d, and %d was acknowledged"
                        .formatted(host.id, record.term(), wal.reaches(timeline), timeline, end))));
    if (newest.filter(it -> it.who().term() > record.term()).isEmpty()) {
      newest = Optional.of(new Winner(new NodeTerm(host, record.term()), wal));
    }
  }
}
