package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRequest;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.EtcdStep;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One member's leadership protocol with etcd: a pure function from state and input to state and
 * effects.
 *
 * <p>The leader is the member named in the leader key, until the key's lease expires. Safety rests
 * on three rules. The leader counts its lease from when it sent a renewal that etcd later confirmed
 * ({@link LeaseRules}). Unless the key was released, no member acquires it until a full lease after
 * it last saw a leader active ({@link CandidateCheck}, {@link LeaderRaceRules}). A former leader's
 * delayed writes have no effect ({@link EtcdChangeRules}).
 *
 * @param bootstrap the initial configuration of a new cluster
 */
public record EtcdMachine(NodeId self, EtcdTiming timing, BootstrapConfig bootstrap) {

  public EtcdStep step(EtcdMachineState state, EtcdInput input) {
    var turn = new EtcdTurn(this, state, input.now());
    switch (input) {
      case EtcdInput.Tick _ -> {}
      case EtcdInput.WatchFired _ -> turn.readNow();
      case EtcdInput.KeysRead(_, var keys) -> {
        turn.calls.remove(EtcdCall.READ);
        turn.etcdUnreachable = false;
        read(turn, keys);
      }
      case EtcdInput.Granted(_, var asked, var lease) -> LeaseRules.granted(turn, asked, lease);
      case EtcdInput.Renewed(_, var sentAt, var lease) -> LeaseRules.renewed(turn, sentAt, lease);
      case EtcdInput.Confirmed(_, var keys) -> LeaseRules.confirmedByRead(turn, keys);
      case EtcdInput.Written(_, var call, var outcome) -> written(turn, call, outcome);
      case EtcdInput.Answered(_, var answers) -> {
        turn.calls.remove(EtcdCall.ASK);
        LeaderRaceRules.answered(turn, answers);
      }
      case EtcdInput.CallFailed(_, var call, var reason) -> {
        turn.calls.remove(call);
        turn.retryLater(call);
        turn.etcdUnreachable = true;
        if (turn.memory.isEmpty()) {
          turn.because = reason;
        }
      }
      case EtcdInput.FailsafeAgreed(_, var sentAt, var members) ->
          FailsafeRules.agreed(turn, sentAt, members);
      case EtcdInput.AgentChecked(_, var member, var responded) ->
          EtcdChangeRules.agentChecked(turn, member, responded);
      case EtcdInput.FailsafeAccepted _ -> FailsafeRules.heard(turn);
      case EtcdInput.FailoverRequestEnded(_, var modified) -> turn.endedRequest = modified;
      case EtcdInput.Announce(_, var status) -> turn.ownStatus = Optional.of(status);
      case EtcdInput.LocalChanged(_, var local) -> turn.local = local;
      case EtcdInput.Propose(_, var id, var change) ->
          turn.requests.add(new EtcdRequest(id, change, turn.now, turn.leaderLease()));
      case EtcdInput.GiveUp(_, var successor, var walEnd, var reason) ->
          LeaderKeyRules.stepDown(turn, successor, walEnd, reason);
      case EtcdInput.Resign _ -> LeaderKeyRules.resign(turn);
      case EtcdInput.Force(_, var fetches) -> LeaderRaceRules.force(turn, fetches);
    }
    ContinuityRules.advance(turn, state);
    FetchRules.advance(turn);
    startDueCalls(turn);
    EtcdPauseRules.count(turn, state);
    return turn.end();
  }

  private static void written(EtcdTurn turn, EtcdCall call, EtcdWrite.Outcome outcome) {
    turn.calls.remove(call);
    if (outcome instanceof EtcdWrite.Outcome.Full) {
      turn.memory = turn.memory.map(EtcdMemory::filled);
    }
    switch (call) {
      case LEASE -> LeaseRules.confirmed(turn, outcome);
      case ANNOUNCE -> AnnouncementRules.written(turn, outcome);
      case LEAD -> LeaderKeyRules.written(turn, outcome);
      case CHANGE -> EtcdChangeRules.written(turn, outcome);
      case CLEAR_REQUEST -> FailoverKeyRules.written(turn);
      case FAILSAFE_KEY -> FailsafeRules.written(turn, outcome);
      case READ, ASK, FAILSAFE -> throw new IllegalArgumentException("no write: " + call);
    }
  }

  /**
   * Starts the calls that are due. An expired leadership ends first, so that no rule acts on it.
   */
  private static void startDueCalls(EtcdTurn turn) {
    if (turn.role instanceof EtcdRole.Leading leading
        && !leading.isLive(turn.now)
        && !leading.until().isZero()) {
      turn.follow(turn.now, "the leader lease has expired");
    }
    EtcdPauseRules.startDueCalls(turn);
    LeaseRules.startDueCalls(turn);
    LeaderKeyRules.startDueCalls(turn);
    AnnouncementRules.startDueCalls(turn);
    EtcdChangeRules.startDueCalls(turn);
    FailoverKeyRules.startDueCalls(turn);
    FailsafeRules.startDueCalls(turn);
    if (turn.isDue(EtcdCall.READ)) {
      turn.due(EtcdCall.READ, turn.now.plus(turn.timing().loopWait()));
      turn.call(EtcdCall.READ, new EtcdEffect.Read());
    }
  }

  /**
   * Ignores a read that is older than this member's last write, because the two may have
   * overlapped. If the next read is older too, etcd was restored from a backup, and the read is
   * accepted.
   */
  private static void read(EtcdTurn turn, EtcdKeys keys) {
    var isOld = keys.revision() < turn.revision;
    if (isOld && !turn.outdated) {
      turn.outdated = true;
      turn.readNow();
      return;
    }
    turn.revision = isOld ? keys.revision() : turn.revision;
    turn.outdated = false;
    turn.memory =
        Optional.of(
            turn.memory
                .map(it -> it.afterRead(keys, turn.now, turn.timing().ttl()))
                .orElseGet(() -> EtcdMemory.first(keys, turn.now)));
    LeaderKeyRules.read(turn);
    EtcdChangeRules.read(turn);
  }

  /** What the node machine needs to know of {@code state}. */
  public ElectionView electionView(EtcdMachineState state, Duration now) {
    var lease = view(state, now);
    var members = state.memory().map(it -> it.keys().members().keySet()).orElse(Set.of());
    var vacant = lease instanceof LeaseView.Vacant ? state.memory() : Optional.<EtcdMemory>empty();
    return new ElectionView(
        lease,
        EtcdPauseRules.guarding(OrderRules.orders(this, state, lease, now), self, state),
        state.local().replication().incarnation(),
        lease instanceof LeaseView.Mine ? members : Set.of(),
        vacant.isPresent(),
        false,
        vacant.flatMap(EtcdRecord::lost),
        Optional.empty(),
        vacant.map(EtcdMachine::departure),
        state.memory().filter(EtcdMemory::full).isPresent(),
        // A virtual IP address is removed when the guardian stops PostgreSQL.
        lease instanceof LeaseView.Mine mine
            ? Optional.of(mine.until().minus(ElectionTiming.GUARDIAN_MARGIN))
            : Optional.empty(),
        Duration.ZERO,
        Optional.empty(),
        Map.of(),
        state.local().releases(),
        Optional.empty());
  }

  /**
   * Whether the machine for leaving etcd needs the state after this step: from the first read of an
   * invitation or of the marker, up to the read that shows it gone.
   *
   * @param hasNote whether this agent was started as part of an attempt, which needs every state
   */
  public static boolean concernsLeaving(
      EtcdMachineState before, EtcdMachineState after, boolean hasNote) {
    return hasNote || showsLeaving(before) || showsLeaving(after);
  }

  private static boolean showsLeaving(EtcdMachineState state) {
    return state
        .memory()
        .map(EtcdMemory::keys)
        .filter(it ->
            it.leaving().modified() > 0 || it.leader().filter(LeaderKey::isLeftMarker).isPresent())
        .isPresent();
  }

  private static Departure departure(EtcdMemory memory) {
    var released = memory.released();
    return new Departure(
        released,
        released ? memory.releaseReason() : Optional.of("its leader key in etcd has expired"),
        memory
            .keys()
            .failover()
            .value()
            .filter(it -> it.scheduledAt().isEmpty())
            .flatMap(FailoverKey::member));
  }

  /** Whether other candidates should defer to this member if it has more WAL. */
  public boolean couldLead(EtcdMachineState state, Duration now) {
    return !state.etcdUnreachable()
        && !LeaderKeyRules.isBackingOff(state, now)
        && state
            .memory()
            .map(it ->
                new RaceView(
                    self, it, state.local(), continuity(state), timing, now, Optional.empty()))
            .filter(it -> CandidateCheck.obstacle(it).isEmpty())
            .isPresent();
  }

  /**
   * Whether Patroni members should consider this member in a leader race. They defer to the highest
   * LSN even if that WAL has diverged. This member defers to them in that case, so neither would be
   * promoted. They would also count recreated data toward their quorum.
   */
  public boolean isRival(EtcdMachineState state) {
    if (continuity(state) == Continuity.RECREATED
        && state.memory().flatMap(it -> SyncKeys.set(it.keys().sync())).isPresent()) {
      return false;
    }
    return state.local().primaryOn().isPresent()
        || !state.role().equals(new EtcdRole.Following(true))
        || state.memory().flatMap(it -> it.keys().leader()).isPresent();
  }

  /** Whether candidates may rely on this member's WAL position. */
  public Continuity continuity(EtcdMachineState state) {
    return ContinuityRules.continuity(state.local(), state.catchUp());
  }

  /** The response to another member's failsafe request. */
  public FailsafeAnswer failsafeAnswer(EtcdMachineState state) {
    return FailsafeRules.answer(state);
  }

  /** What the REST API reports; {@code now} is the host's monotonic clock. */
  public EtcdFacts facts(EtcdMachineState state, Duration now) {
    var keys = state.memory().map(EtcdMemory::keys);
    return new EtcdFacts(
        couldLead(state, now),
        isRival(state),
        EtcdPauseRules.mayRunUnbound(self, state.memory(), state.pause()),
        keys.filter(FailsafeRules::isOn).isPresent(),
        FailsafeRules.isActive(state, timing, now),
        keys.flatMap(it -> it.failsafe().value()),
        continuity(state));
  }

  /**
   * The switchover or failover request that this member has to carry out as the leader. Its end is
   * reported with {@link EtcdInput.FailoverRequestEnded}.
   */
  public Optional<Entry<FailoverKey>> failoverRequest(EtcdMachineState state, Duration now) {
    if (!(state.role() instanceof EtcdRole.Leading leading && leading.isLive(now))) {
      return Optional.empty();
    }
    return state
        .memory()
        .flatMap(it -> FailoverKeyRules.of(it.keys(), self))
        .filter(it -> it.modified() != state.endedRequest());
  }

  /** Leadership as this node knows it at {@code now}. */
  public LeaseView view(EtcdMachineState state, Duration now) {
    if (state.memory().isEmpty()) {
      return new LeaseView.Loading();
    }
    var memory = state.memory().get();
    var record = new EtcdRecord(this, memory);
    if (state.role() instanceof EtcdRole.Leading leading && leading.isLive(now)) {
      var tenure = leading.tenure();
      return new LeaseView.Mine(
          EtcdRecord.ballot(tenure.created(), self), leading.until(), record.ledBy(self, tenure));
    }
    return memory
        .keys()
        .leader()
        .map(LeaderKey::name)
        .filter(it -> !it.equals(self.value()) && !it.equals(LeaderKey.LEFT))
        .map(NodeId::new)
        .<LeaseView>map(it -> new LeaseView.Theirs(it, record.ledBy(it)))
        .orElseGet(() -> new LeaseView.Vacant(record.vacant()));
  }
}
