package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.world.Postgres;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks the safety invariants of the election, with a global view of all hosts and records. */
final class Referee {
  private record Promotion(NodeId node, long term) {}

  private final ElectionWorld world;

  /** Every record that any node has proposed or stored. */
  private final NavigableMap<Version, ClusterRecord> records = new TreeMap<>();

  private final Map<Version, Set<Voter>> storedBy = new HashMap<>();
  private final NavigableMap<Version, ClusterRecord> chosen = new TreeMap<>();

  /** What each winner adopted. */
  private final NavigableMap<Ballot, Version> adopted = new TreeMap<>();

  private final Map<Integer, Promotion> promotions = new HashMap<>();
  private final Map<Long, NodeId> leaders = new HashMap<>();
  private final Map<Long, ElectionEffect.Verdict> verdicts = new HashMap<>();

  private final ModeWatch mode;
  private final BootstrapChecks bootstrap;

  /** The version that the last majority recovery created. */
  private Version recovered = Version.NONE;

  /** The first records of forced failovers and majority recoveries. */
  private final Set<Version> forced = new HashSet<>();

  Referee(ElectionWorld world) {
    this.world = world;
    mode = new ModeWatch(world);
    bootstrap = new BootstrapChecks(world);
  }

  void check() {
    mode.requireDeposedPrimariesToStop();
    if (!mode.leasesDecide()) {
      return; // Commits checks the acknowledgments instead
    }
    ElectionHost primary = null;
    ElectionHost holder = null;
    for (var host : world.hosts()) {
      if (host.postgres.isManagedPrimary()) {
        Violation.require(primary == null, () -> "two primaries: " + name(host) + " and another");
        primary = host;
      }
      var holds = mayHold(host) && host.lease().isPresent();
      if (holds) {
        Violation.require(holder == null, () -> "two leases: " + name(host) + " and another");
        holder = host;
      }
    }
    // A guardian's deadline is a lease too, also when its agent has forgotten it.
    if (primary != null && holder != null && primary != holder) {
      throw new Violation(name(holder) + " has a lease while " + name(primary) + " is primary");
    }
  }

  private static boolean mayHold(ElectionHost host) {
    return switch (host.agent.state.role()) {
      case ElectionRole.Leading _, ElectionRole.Preparing _, ElectionRole.Accepting _ -> true;
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          host.agent.isSaving();
    };
  }

  void stored(ElectionHost host, VoterState state) {
    state.accepted().ifPresent(it -> stored(state.voter(), it));
  }

  private void stored(Voter voter, VersionedRecord value) {
    if (value.version().compareTo(recovered) < 0) {
      return; // a record of the lost majority
    }
    known(value);
    var stores = storedBy.computeIfAbsent(value.version(), _ -> new HashSet<>());
    if (stores.add(voter)
        && !chosen.containsKey(value.version())
        && value.record().isQuorum(stores)) {
      choose(value);
    }
  }

  private void known(VersionedRecord value) {
    var same = records.putIfAbsent(value.version(), value.record());
    if (same == null) {
      mode.adoptable(adoptable().values());
      if (value.record().awaitsFirstLeader()) {
        world.commits.forget();
      } else if (value.record().sync().isEmpty() && adoptable().containsKey(value.version())) {
        value.record().leader().map(world::host).ifPresent(world.commits::keepThoseOf);
      }
    }
    Violation.require(
        same == null || same.equals(value.record()),
        () ->
            "two records have version " + value.version() + ": " + same + " and " + value.record());
  }

  Optional<ClusterRecord> newestChosen() {
    return Optional.ofNullable(chosen.lastEntry()).map(Map.Entry::getValue);
  }

  Optional<ClusterRecord> firstChosen(RecordChange.Replace change) {
    return chosen.values().stream().filter(change::isIn).findFirst();
  }

  boolean isCreated(int timeline) {
    return promotions.containsKey(timeline);
  }

  private void choose(VersionedRecord value) {
    chosen.put(value.version(), value.record());
    mode.adoptable(adoptable().values());
    // A late vote can complete the quorum of a record that has been superseded since.
    if (chosen.tailMap(value.version(), false).values().stream()
        .noneMatch(it -> it.timeline() == value.record().timeline())) {
      world.commits.chosen(value.record());
    }
    value
        .record()
        .sync()
        .filter(it -> it.copies() > 2)
        .ifPresent(_ -> world.marks.reached(Mark.THREE_COPIES));
    adopted.forEach((ballot, version) -> checkAdoption(ballot, version, value.version()));
    Optional.ofNullable(chosen.lowerEntry(value.version()))
        .ifPresent(it -> {
          RecordOrder.require(it.getValue(), value.record());
          if (it.getValue().sync().isPresent() && value.record().sync().isEmpty()) {
            world.marks.reached(Mark.SWITCHED_OFF);
          }
          if (value.record().voters().stores().size() < it.getValue().voters().stores().size()) {
            world.marks.reached(Mark.VOTER_REMOVED);
          }
        });
    Optional.ofNullable(chosen.higherEntry(value.version()))
        .ifPresent(it -> RecordOrder.require(value.record(), it.getValue()));
    RecordOrder.requireNoReturn(chosen.values());
  }

  private void checkAdoption(Ballot ballot, Version adoptedThere, Version chosenHere) {
    Violation.require(
        !ballot.isAbove(chosenHere.ballot()) || adoptedThere.compareTo(chosenHere) >= 0,
        () -> ballot + " was won with " + adoptedThere + ", but " + chosenHere + " is chosen");
  }

  /**
   * Notes a forced failover before its step is saved, because a crash may store the record without
   * the step ever being observed.
   */
  void decides(ElectionState before, ElectionStep step) {
    if (step.state().role() instanceof ElectionRole.Accepting it
        && before.role() instanceof ElectionRole.Preparing preparing
        && preparing.purpose() instanceof ElectionRole.Purpose.Lead lead
        && lead.acceptsLoss()) {
      world.marks.reached(Mark.FORCED);
      forced.add(it.proposal().value().version());
      world.commits.keepThoseOf(world.host(before.voter().node()));
    }
  }

  /** Notes a majority recovery, which gives up the commits that the survivor does not have. */
  void recovered(ElectionHost survivor) {
    recovered = survivor.disk.version();
    forced.add(recovered);
    chosen.clear(); // changes that the survivor had not heard of are lost
    world.commits.keepThoseOf(survivor);
    stored(survivor, survivor.disk);
  }

  void observed(ElectionHost host, ElectionState before, ElectionInput input, ElectionStep step) {
    for (var effect : step.effects()) {
      if (effect instanceof ElectionEffect.Send(_, ElectionMessage.Accept(var value))) {
        known(value);
      }
    }
    var after = step.state().role();
    bootstrap.notePreVoteReply(host, before, input);
    if (after instanceof ElectionRole.Accepting it
        && !(before.role() instanceof ElectionRole.Accepting)) {
      var promises = promises(before, input);
      var version = adopted(promises, before);
      won(it.proposal().value().version().ballot(), version);
      // A superseded proposal cannot be chosen, and its voters may have cloned the winner since.
      var isSuperseded = chosen.higherKey(it.proposal().value().version()) != null;
      if (recovered.equals(Version.NONE) && !isSuperseded) {
        bootstrap.checkAdoptedData(host, it, step.state().local(), promises);
      }
      var switchover = step.state().leaderContact().succession();
      Optional.ofNullable(records.get(version))
          .ifPresent(record -> world.ledger.won(host.id, it, record, promises, switchover));
    }
    if (after instanceof ElectionRole.Leading it) {
      var term = it.lease().ballot().term();
      var other = leaders.putIfAbsent(term, host.id);
      if (!(before.role() instanceof ElectionRole.Leading)) {
        var record = it.chosen().record();
        var setting = world.syncConfig.configured().settingFor(record.sync());
        host.postgres.elected(record.timeline(), StandbyNames.of(setting, host.id));
        marks(host);
        world.commits.elected(host, it.chosen().record());
        bootstrap.checkEmptyBootstrap(host, it.chosen().record());
      }
      Violation.require(
          other == null || other.equals(host.id),
          () -> "term " + term + " has two leaders, " + other + " and " + host.id);
    }
  }

  private void marks(ElectionHost winner) {
    if (mode.isSwitchedOff()) {
      world.marks.reached(Mark.ELECTED_AFTER_SWITCHED_OFF);
    }
    if (world.hosts().stream()
        .anyMatch(it -> it != winner && it.postgres.phase == Postgres.Phase.PRIMARY)) {
      world.marks.reached(Mark.SUPERSEDED_PRIMARY_RUNS);
    }
  }

  /** The winner's promises; none for a successor that inherits, or for a sole voter. */
  private static List<ElectionMessage.Promise> promises(ElectionState before, ElectionInput input) {
    var promises = new ArrayList<ElectionMessage.Promise>();
    if (before.role() instanceof ElectionRole.Preparing preparing) {
      promises.addAll(preparing.promises().values());
    }
    if (input instanceof ElectionInput.Received(_, ElectionMessage.Promise promise, _)) {
      promises.add(promise);
    }
    return promises;
  }

  private static Version adopted(List<ElectionMessage.Promise> promises, ElectionState before) {
    var reported = promises.stream().flatMap(it -> it.accepted().stream());
    return Stream.concat(
            reported.map(VersionedRecord::version), Stream.of(before.voter().version()))
        .max(Version::compareTo)
        .orElseThrow();
  }

  private void won(Ballot ballot, Version version) {
    adopted.put(ballot, version);
    chosen.keySet().forEach(it -> checkAdoption(ballot, version, it));
  }

  void decided(ElectionHost host, long id, ElectionEffect.Verdict verdict) {
    verdicts.put(id, verdict);
    world.trace.step(host.id, () -> "change " + id + ": " + verdict);
    switch (verdict) {
      case ElectionEffect.Verdict.Chosen(var version) -> {
        world.marks.reached(Mark.CHANGE_CHOSEN);
        // A sole voter may store the next record in place of this one.
        var stored = host.disk.version();
        var isSuperseded =
            stored.ballot().candidate().equals(host.id)
                && stored.compareTo(version) > 0
                && newestChosen().filter(it -> it.isQuorum(Set.of(host.disk.voter()))).isPresent();
        Violation.require(
            isSuperseded
                || Optional.ofNullable(chosen.ceilingKey(version))
                    .filter(it -> it.ballot().equals(version.ballot()))
                    .isPresent(),
            () ->
                "%s is reported as chosen, but was stored only by %s"
                    .formatted(version, storedBy.get(version)));
      }
      case ElectionEffect.Verdict.Unknown _ -> world.marks.reached(Mark.CHANGE_UNKNOWN);
      case ElectionEffect.Verdict.Refused _ -> {}
    }
  }

  Optional<ElectionEffect.Verdict> verdict(long id) {
    return Optional.ofNullable(verdicts.get(id));
  }

  /** Checks that no timeline is created twice. */
  void promoted(ElectionHost host, int timeline) {
    var term =
        host.disk
            .record()
            .flatMap(record ->
                record.history().stream()
                    .filter(it -> it.timeline() == timeline && it.leader().equals(host.id))
                    .findFirst())
            .map(it -> it.term())
            .orElse(-1L);
    var promotion = new Promotion(host.id, term);
    var other = promotions.putIfAbsent(timeline, promotion);
    Violation.require(
        other == null || other.equals(promotion),
        () -> "timeline " + timeline + " is created twice: " + other + " and " + promotion);
  }

  /** The records that a winner may still adopt. */
  NavigableMap<Version, ClusterRecord> adoptable() {
    return chosen.isEmpty() ? records : records.tailMap(chosen.lastKey(), true);
  }

  /** Whether every record that a winner may adopt guarantees that no commit is lost. */
  boolean guaranteesCommits() {
    return !chosen.isEmpty()
        && adoptable().entrySet().stream()
            .allMatch(it ->
                it.getValue().sync().isPresent()
                    && !it.getValue().awaitsFirstLeader()
                    && (chosen.containsKey(it.getKey()) || !forced.contains(it.getKey())));
  }

  /** Whether these hosts are a quorum of every record that a winner may adopt. */
  boolean isQuorum(Predicate<ElectionHost> votes) {
    var voters = world.hosts().stream().filter(votes).map(it -> it.disk.voter()).toList();
    return adoptable().values().stream().allMatch(it -> it.isQuorum(voters));
  }

  boolean isRemoved(ElectionHost host) {
    return adoptable().values().stream().anyMatch(it -> it.memberList().hasRemoved(host.id));
  }

  private static String name(ElectionHost host) {
    return host.id.value();
  }
}
