package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Models the WAL archive. Primaries archive whole segments with a delay, and standbys restore from
 * it when they are not streaming. Network partitions do not affect it, so a deposed primary keeps
 * archiving as long as it runs.
 */
final class Archive {
  private static final long SEGMENT_BYTES = 64;

  /** During the faults, no primary gets on with its backlog for the second half of each period. */
  private static final long BACKLOG_EVERY_US = 10_000_000;

  private final World<?> world;

  /** The archived WAL of each timeline, including that of its ancestors. */
  private final SortedMap<Integer, Wal> kept = new TreeMap<>();

  private final ArchivedSegments segments = new ArchivedSegments(SEGMENT_BYTES);
  private final Map<Host, RetainedWal> retained = new HashMap<>();

  Archive(World<?> world) {
    this.world = world;
  }

  private boolean isUsed() {
    return world.conditions.archive();
  }

  /** What the agent of this host reports. */
  Optional<ArchiveBacklog> backlog(Host host) {
    return host.postgres
        .wal
        .filter(_ -> isUsed() && host.postgres.phase == Postgres.Phase.PRIMARY)
        .map(segments::backlog);
  }

  void promoted(Host host, Wal before) {
    if (isUsed() && world.numbersTimelines()) {
      segments.promoted(
          before,
          host.postgres.wal.orElseThrow(),
          world.mutation == Mutation.BACKLOG_NOT_ARCHIVED
              ? Optional.of(segments.end(before))
              : host.postgres.inherited,
          retainedBy(host));
    }
  }

  /** An agent has made a decision. */
  void keep(Host host, NodeState node) {
    if (isUsed() && host.postgres.wal.isPresent()) {
      retainedBy(host).keep(node);
    }
  }

  /** A clone, a rewind or other data comes without the slot, and without older segments. */
  void replaced(Host host) {
    retained.remove(host);
  }

  private RetainedWal retainedBy(Host host) {
    return retained.computeIfAbsent(host, it -> new RetainedWal(it, SEGMENT_BYTES));
  }

  /** The archiver of a primary, as long as this primary runs. */
  void attend(Host host) {
    if (isUsed()) {
      archive(host, host.postgres.run());
    }
  }

  private void archive(Host host, long run) {
    world.time.after(
        world.dice.between(50_000, 500_000),
        () -> {
          if (host.postgres.run() == run && host.postgres.phase == Postgres.Phase.PRIMARY) {
            var wal = host.postgres.wal.orElseThrow();
            put(wal.upTo(wal.end() / SEGMENT_BYTES * SEGMENT_BYTES));
            if (!world.injectsFaults
                || world.time.nowUs() % BACKLOG_EVERY_US < BACKLOG_EVERY_US / 2) {
              segments.archive(wal);
            }
            archive(host, run);
          }
        });
  }

  /** An archived segment is never overwritten. */
  private void put(Wal wal) {
    var there = Optional.ofNullable(kept.get(wal.timeline()));
    if (there.filter(it -> !it.isPrefixOf(wal)).isEmpty()) {
      kept.put(wal.timeline(), wal);
    }
  }

  /**
   * The startup process of a standby, as long as it runs. Its agent may find a foreign timeline.
   */
  void feed(Host host) {
    if (isUsed()) {
      feed(host, host.postgres.run());
      if (world.injectsFaults
          && world.numbersTimelines()
          && world.dice.stream("foreign timelines").hits(0.1)) {
        host.archivedTimeline = host.postgres.timeline() + 1;
      }
    }
  }

  private void feed(Host host, long run) {
    world.time.after(
        world.dice.between(20_000, 300_000),
        () -> {
          if (host.postgres.run() == run && host.postgres.phase == Postgres.Phase.STANDBY) {
            restore(host);
            feed(host, run);
          }
        });
  }

  private void restore(Host host) {
    var postgres = host.postgres;
    if (!postgres.replication.restores
        || !postgres.hasReplayed()
        || postgres.replication.silence().isPresent()) {
      return;
    }
    next(postgres.wal.orElseThrow(), postgres.replication.limit)
        .ifPresent(it -> {
          world.marks.reached(Mark.FED_BY_THE_ARCHIVE);
          postgres.wal = Optional.of(it);
        });
  }

  /**
   * The archived WAL that continues {@code own}, as with {@code recovery_target_timeline = latest}.
   */
  private Optional<Wal> next(Wal own, RestoreLimit limit) {
    return kept.values().stream()
        .filter(own::isPrefixOf)
        .filter(it ->
            limit.timeline() == 0 || it.timeline() <= Math.max(own.timeline(), limit.timeline()))
        .map(it -> within(limit.endsFrom(own.timeline()), it))
        .filter(it -> it.position().compareTo(own.position()) > 0)
        .max(Comparator.comparingInt(Wal::timeline));
  }

  /** Truncates the WAL before the first segment that exceeds a restore limit. */
  private Wal within(SortedMap<Integer, Lsn> ends, Wal wal) {
    for (var timeline : ends.keySet()) {
      var end = ends.get(timeline).bytes();
      if (wal.reaches(timeline) > end) {
        world.marks.reached(Mark.LEFT_IN_THE_ARCHIVE);
        return wal.upTo(end / SEGMENT_BYTES * SEGMENT_BYTES);
      }
    }
    return wal;
  }
}
