package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncGuarantee;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Postgres;
import dev.matriarch.simulator.world.Replication;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Replaces the planner in some runs, to test the election with arbitrary synchronous sets. It moves
 * to random sets in the safe order and, after the faults, to one that allows commits.
 */
final class SyncDriver {
  private static final long STUCK_US = 700_000;

  private final ElectionHost host;
  private final ElectionWorld world;
  private final Replication replication;

  /** The set to move to; empty for asynchronous mode. */
  private record Target(Optional<SyncSet> set) {}

  /** A pending change of the record. */
  private record Asked(long id, Optional<SyncSet> set) {}

  private Optional<Asked> asked = Optional.empty();

  private Ballot askedBy = Ballot.NONE;

  /** The set that has been applied to PostgreSQL ahead of the record. */
  private Optional<SyncSet> target = Optional.empty();

  private Optional<SyncState> shown = Optional.empty();
  private long lastCommits;
  private long progressAtUs;
  private int attempts;

  SyncDriver(ElectionHost host) {
    this.host = host;
    world = host.cluster;
    replication = host.postgres.replication;
    if (world.setup.synchronous() && world.syncConfig.policy().isEmpty()) {
      shown = Optional.of(observe());
      host.agent.later(0, this::drive);
    }
  }

  /** The sets that may soon be in a record that a winner adopts. */
  Set<SyncSet> changing() {
    var changing = new HashSet<SyncSet>();
    target.ifPresent(changing::add);
    asked.flatMap(Asked::set).ifPresent(changing::add);
    return changing;
  }

  /** What the agent sees of the setting; empty if the node machine changes the set. */
  Optional<SyncState> state() {
    return shown.map(_ -> observe());
  }

  /** The state is marked as unobserved, so that the node machine reports it but plans no change. */
  private SyncState observe() {
    var inForce = replication.inForce;
    if (world.mutation == Mutation.RECORD_BEFORE_POSTGRES && target.isPresent()) {
      var claimed = namesFor(target);
      return new SyncState(List.of(claimed), claimed, Optional.of(claimed), false);
    }
    var values =
        world.mutation == Mutation.PROVEN_BEFORE_IN_FORCE
            ? List.of(inForce.names())
            : inForce.values();
    var proven =
        host.postgres.phase == Postgres.Phase.PRIMARY
            ? replication.proven().map(_ -> inForce.names())
            : Optional.<StandbyNames>empty();
    return new SyncState(values, inForce.names(), proven, false);
  }

  private StandbyNames namesFor(Optional<SyncSet> record) {
    return StandbyNames.of(world.syncConfig.configured().settingFor(record), host.id);
  }

  private Set<Incarnation> streaming() {
    return replication.connected().stream()
        .map(Replication::identity)
        .filter(it -> !it.isOfMember())
        .collect(Collectors.toSet());
  }

  private void drive() {
    var postgres = host.postgres;
    if (postgres.phase == Postgres.Phase.PRIMARY
        && !postgres.stopping
        && host.agent.view() instanceof LeaseView.Mine mine
        && postgres.timeline() == mine.record().timeline()) {
      if (!shown.equals(state())) {
        shown = state();
        host.agent.supervisor().later(0, NodeInput.Changed::new);
      }
      advance(mine);
    }
    host.agent.later(world.dice.between(20_000, 80_000), this::drive);
  }

  private void advance(LeaseView.Mine mine) {
    var record = mine.record();
    if (asked.isEmpty()) {
      askedBy = mine.ballot();
    } else {
      var verdict = world.referee.verdict(asked.get().id());
      if (verdict.filter(it -> isKnown(it, mine)).isPresent()) {
        asked = Optional.empty();
        // A scenario's set is retried: the election may not have seen the setting yet.
        if (!(verdict.get() instanceof ElectionEffect.Verdict.Chosen) && world.wanted.isEmpty()) {
          target = Optional.empty();
        }
      }
      return;
    }
    if (hasDivergedFollower()) {
      return; // this driver asks for no proofs, and would name it
    }
    if (target.isPresent()) {
      settle(record, target.get());
    } else if (!replication.inForce.names().equals(namesFor(record.sync()))) {
      replication.inForce.set(namesFor(record.sync())); // also completes a record-first change
    } else if (replication.inForce.values().size() == 1) {
      next(record).ifPresent(it -> begin(record, it.set()));
    }
  }

  private boolean hasDivergedFollower() {
    var own = host.postgres.wal.orElseThrow();
    return world.hosts().stream()
        .filter(it -> it.postgres.replication.follows(host))
        .flatMap(it -> it.postgres.wal.stream())
        .anyMatch(it -> it.isServedBy(own) && !it.isPrefixOf(own));
  }

  /** An unknown outcome is settled only by the first record of the next ballot. */
  private boolean isKnown(ElectionEffect.Verdict verdict, LeaseView.Mine mine) {
    return !(verdict instanceof ElectionEffect.Verdict.Unknown) || !askedBy.equals(mine.ballot());
  }

  private void settle(ClusterRecord record, SyncSet set) {
    if (record.sync().equals(target)) {
      target = Optional.empty();
    } else if (world.dice.hits(0.02) || (!world.injectsFaults && isStuck())) {
      target = Optional.empty(); // abandoned: return to the record's setting
    } else if (isProven(set) || world.mutation == Mutation.RECORD_BEFORE_POSTGRES) {
      ask(Optional.of(set));
    }
  }

  /** A single copy needs no proof of replication. */
  private boolean isProven(SyncSet set) {
    return set.copies() == 1
        ? replication.inForce.values().size() == 1
        : replication.proven().equals(Optional.of(set));
  }

  private void begin(ClusterRecord record, Optional<SyncSet> set) {
    if (set.isEmpty()) {
      ask(set);
      return;
    }
    var leader = host.id;
    var recordFirst = SyncGuarantee.holds(leader, record.sync(), set);
    var postgresFirst = SyncGuarantee.holds(leader, set, record.sync());
    if (recordFirst && world.mutation != Mutation.POSTGRES_BEFORE_RECORD) {
      ask(set);
    } else if (recordFirst || postgresFirst) {
      world.marks.reached(Mark.POSTGRES_SET_BEFORE_RECORD);
      target = set;
      replication.inForce.set(namesFor(set));
    }
  }

  private void ask(Optional<SyncSet> set) {
    var id = host.agent.ask(new RecordChange.SetSyncSet(set));
    asked = Optional.of(new Asked(id, set));
  }

  private Optional<Target> next(ClusterRecord record) {
    var me = new Incarnation(host.id, replication.incarnation);
    if (!host.agent.state.voter().incarnation().equals(me)) {
      return Optional.empty();
    }
    if (world.wanted.isPresent()) {
      return wanted(record, me, world.wanted.get());
    }
    if (!world.injectsFaults) {
      return isStuck() || record.sync().isEmpty() ? recoveryTarget(record, me) : Optional.empty();
    }
    if (!world.dice.hits(0.15)) {
      return Optional.empty();
    }
    if (record.sync().isPresent() && world.setup.modeChanges() && world.dice.hits(0.05)) {
      return Optional.of(new Target(Optional.empty()));
    }
    return drawn(record, me).map(it -> new Target(Optional.of(it)));
  }

  private Optional<SyncSet> drawn(ClusterRecord record, Incarnation me) {
    var members = record.sync().map(SyncSet::members).orElse(Set.of());
    var available = streaming();
    var pool = new HashSet<>(available);
    pool.addAll(members);
    pool.removeIf(it -> it.node().equals(host.id));
    var keep = new TreeSet<Incarnation>(SyncDriver::byName);
    for (var it : sorted(pool)) {
      if (world.dice.hits(members.contains(it) ? 0.85 : 0.4)) {
        keep.add(it);
      }
    }
    if (keep.stream().map(Incarnation::node).distinct().count() < keep.size()) {
      return Optional.empty();
    }
    keep.add(me);
    var least = record.sync().map(SyncSet::copies).filter(it -> it > 1).orElse(2);
    var copies = (int) (world.dice.hits(0.4) ? world.dice.between(2, 4) : least);
    return ifViable(OrderedCopy.set(keep), Math.min(copies, keep.size()), available, me);
  }

  /** The set, if enough of its members are available for commits and for an election. */
  private static Optional<SyncSet> ifViable(
      Set<Incarnation> members, int copies, Set<Incarnation> available, Incarnation me) {
    if (members.size() > 1 && copies < 2) {
      return Optional.empty();
    }
    var set = new SyncSet(members, copies);
    var live = members.stream().filter(it -> it.equals(me) || available.contains(it)).count();
    return Optional.of(set).filter(it -> live >= Math.max(it.copies(), it.readQuorum()));
  }

  /** The scenario's set, once all of its standbys are streaming. */
  private Optional<Target> wanted(
      ClusterRecord record, Incarnation me, ElectionWorld.WantedSet wanted) {
    if (wanted.copies() == 0) {
      return record.sync().map(_ -> new Target(Optional.empty()));
    }
    var available = new HashSet<>(streaming());
    available.add(me);
    available.removeIf(it -> !wanted.nodes().contains(it.node()) && !it.equals(me));
    if (available.size() < wanted.nodes().size()) {
      return Optional.empty();
    }
    var set = ifViable(OrderedCopy.set(available), wanted.copies(), streaming(), me);
    return set.filter(it -> !record.sync().equals(Optional.of(it)))
        .map(it -> new Target(Optional.of(it)));
  }

  private boolean isStuck() {
    var now = world.time.nowUs();
    if (world.commits.count() != lastCommits) {
      lastCommits = world.commits.count();
      progressAtUs = now;
    }
    if (now - progressAtUs < STUCK_US) {
      return false;
    }
    progressAtUs = now;
    return true;
  }

  /**
   * A set of the available members, with fewer copies at each attempt, down to the leader alone.
   */
  private Optional<Target> recoveryTarget(ClusterRecord record, Incarnation me) {
    var available = streaming();
    var members = new HashSet<>(record.sync().map(SyncSet::members).orElse(available));
    members.removeIf(it -> !it.equals(me) && !available.contains(it));
    members.add(me);
    var most = Math.min(record.sync().map(SyncSet::copies).orElse(2), members.size());
    var copies = most - attempts++ % Math.max(1, most);
    var alone = Optional.of(new SyncSet(Set.of(me), 1));
    return Optional.of(
        new Target(
            copies < 2
                ? alone
                : ifViable(OrderedCopy.set(members), copies, available, me).or(() -> alone)));
  }

  private static List<Incarnation> sorted(Set<Incarnation> pool) {
    return pool.stream().sorted(SyncDriver::byName).toList();
  }

  private static int byName(Incarnation one, Incarnation other) {
    var byNode = one.node().compareTo(other.node());
    return byNode != 0 ? byNode : Long.compare(one.number(), other.number());
  }
}
