package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.stage.EtcdSetup;
import dev.matriarch.simulator.world.Postgres;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Checks the safety invariants. */
final class EtcdReferee {
  private record Timeline(String systemIdentifier, int number) {}

  private static final long LONGEST_LEASE_US = EtcdSetup.LONG_TTL.toNanos() / 1000;

  final Commits commits;
  private final EtcdWorld world;
  private final Set<Timeline> begun = new HashSet<>();
  private final Map<Long, RecordChange> asked = new HashMap<>();
  private final Map<Long, Verdict> verdicts = new HashMap<>();
  private final Map<EtcdHost, Long> supersededAtUs = new HashMap<>();

  /** The number of forced failovers in the built-in election. */
  private long forced;

  EtcdReferee(EtcdWorld world) {
    this.world = world;
    commits = new Commits(world);
  }

  /**
   * Checks that there is at most one primary. In synchronous mode the built-in election may replace
   * a running primary, which must then stop by the end of its lease.
   */
  void check() {
    var newest = 0;
    for (var host : world.hosts()) {
      if (host.postgres.phase == Postgres.Phase.PRIMARY) {
        newest = Math.max(newest, host.postgres.timeline());
      } else {
        supersededAtUs.remove(host);
      }
    }
    Optional<EtcdHost> primary = Optional.empty();
    for (var host : world.hosts()) {
      if (host.postgres.phase == Postgres.Phase.PRIMARY
          && !(host.postgres.timeline() < newest && mayStillRun(host))) {
        if (primary.isPresent()) {
          throw new Violation("two primaries: %s and %s".formatted(primary.get().id, host.id));
        }
        primary = Optional.of(host);
      }
    }
  }

  private boolean mayStillRun(EtcdHost superseded) {
    var nowUs = world.time.nowUs();
    return world.setup.timing().mode() != SyncMode.OFF
        && world.service.model.keys().leader().filter(LeaderKey::isLeftMarker).isPresent()
        && nowUs - supersededAtUs.computeIfAbsent(superseded, _ -> nowUs) <= LONGEST_LEASE_US;
  }

  /**
   * Checks a promotion. Patroni may reuse a timeline number, because it only increments its own.
   */
  void begun(EtcdHost host, Wal wal) {
    host.note(() -> "begins timeline " + wal.timeline());
    if (host.agent instanceof EtcdAgent agent && agent.own().hasLeft()) {
      commits.taken(host, isForced(agent));
    }
    commits.begun(host, wal);
    var isNew = begun.add(new Timeline(wal.systemIdentifier(), wal.timeline()));
    if (!isNew && world.setup.patroni() == 0) {
      throw new Violation(
          "%s creates timeline %d a second time".formatted(host.id, wal.timeline()));
    }
  }

  /** Whether a failover was forced since the last call. */
  private boolean isForced(EtcdAgent agent) {
    var before = forced;
    var known =
        agent.view().known().stream()
            .flatMap(it -> it.history().stream())
            .filter(it -> it.reason().startsWith("forced"))
            .count();
    forced = Math.max(before, known);
    return forced > before;
  }

  void asked(long id, RecordChange change) {
    asked.put(id, change);
  }

  void decided(long id, Verdict verdict) {
    verdicts.put(id, verdict);
    world.marks.reached(
        switch (verdict) {
          case Verdict.Chosen _ -> EtcdMark.CHANGE_CHOSEN;
          case Verdict.Refused _ -> EtcdMark.CHANGE_REFUSED;
          case Verdict.Unknown _ -> EtcdMark.CHANGE_UNKNOWN;
        });
  }

  Optional<Verdict> verdict(long id) {
    return Optional.ofNullable(verdicts.get(id));
  }

  boolean isChosen(long id) {
    return verdicts.get(id) instanceof Verdict.Chosen;
  }

  /** Checks at the end that every acknowledged change was applied, and no refused one. */
  void compare() {
    var config =
        world.hosts().stream()
            .map(it -> it.agent)
            .flatMap(it ->
                it instanceof EtcdAgent agent && agent.own().hasLeft() && agent.leads()
                    ? agent.view().known().stream()
                    : Stream.empty())
            .map(ClusterRecord::config)
            .findFirst()
            .or(() -> world.service.model.keys().config().value())
            .orElse(Map.of());
    verdicts.forEach((id, verdict) -> {
      var isThere = config.containsKey(EtcdWorld.nameOf(id));
      // A change of the mode has no mark, and the next one undoes it.
      var isSetting =
          asked.get(id) instanceof RecordChange.Configure it
              && it.config().containsKey(EtcdWorld.nameOf(id));
      if (isSetting && verdict instanceof Verdict.Chosen && !isThere) {
        throw new Violation("change %d was acknowledged, but is lost".formatted(id));
      }
      if (verdict instanceof Verdict.Refused && isThere) {
        throw new Violation("change %d was rejected, but was applied".formatted(id));
      }
    });
  }
}
