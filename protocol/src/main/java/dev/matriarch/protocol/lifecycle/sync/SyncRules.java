package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPlan;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncStep;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Carries out the steps of {@link SyncPlan} on the leader. On a standby, keeps the setting with
 * which it would be promoted.
 */
public final class SyncRules {
  private static final Duration OBSERVE_EVERY = Duration.ofSeconds(1);
  private static final Duration OBSERVE_SOON = Duration.ofMillis(100);
  private static final Duration RETRY = Duration.ofMillis(500);

  public static final Duration AWAITING_PROOF = Duration.ofMillis(20);

  private SyncRules() {}

  /**
   * Whether {@link HostObservations.Sync#ours} matters. Reading it touches the disk, which may
   * hang.
   */
  public static boolean dependsOnOwner(NodeState node) {
    return leasedPrimary(node).isPresent() && !isConfigured(node);
  }

  static boolean isConfigured(NodeState node) {
    return node.dynamic().synchronous().mode() != SyncMode.OFF || node.isSynchronous();
  }

  /** The lease, if PostgreSQL runs undisturbed as primary on the record's timeline. */
  private static Optional<LeaseView.Mine> leasedPrimary(NodeState node) {
    return node.lease() instanceof LeaseView.Mine mine
            && node.work().isIdle()
            && node.postgres().primary().filter(it -> it.timeline() == node.timeline()).isPresent()
        ? Optional.of(mine)
        : Optional.empty();
  }

  /**
   * The lease, if the agent manages the primary's {@code synchronous_standby_names}. If synchronous
   * mode was never used, the setting belongs to the operator.
   */
  private static Optional<LeaseView.Mine> managed(NodeState node) {
    return isConfigured(node) || node.readings().sync().ours()
        ? leasedPrimary(node)
        : Optional.empty();
  }

  /** Empty until the data directory has its ID. */
  private static Optional<Incarnation> me(NodeState node) {
    return node.postgres()
        .incarnation()
        .filter(it -> Incarnation.isAssigned(it) && node.orders().incarnation().isEmpty())
        .map(it -> new Incarnation(node.self(), it));
  }

  /** How often the leader observes its standbys; empty if it does not. */
  public static Optional<Duration> observesEvery(NodeState node) {
    // With a priority list, commits wait for chosen standbys, so a lost one must be noticed soon.
    return managed(node)
        .map(_ ->
            node.dynamic().synchronous().mode() == SyncMode.PRIORITY
                ? OBSERVE_SOON
                : OBSERVE_EVERY);
  }

  /** Whether the first commits of a new primary wait until a standby is proven. */
  public static boolean awaitsProof(NodeState node, Duration now) {
    return node.sync()
            .waitsFor()
            .filter(it -> it.requested() instanceof SyncSetting.Held)
            .isPresent()
        && node.postgres()
            .primarySince()
            .filter(it -> now.minus(it).compareTo(SyncPolicy.ALONE_AFTER) < 0)
            .isPresent();
  }

  /** Notes which standbys the local primary's commits wait for, and which are proven. */
  public static void read(NodeTurn turn) {
    var node = turn.node();
    var sync = node.readings().sync();
    turn.sync =
        turn.sync.waitingFor(
            managed(node)
                .flatMap(_ -> me(node))
                .map(it -> sync.state().postgres(it, sync.watched())));
    ProofRules.advance(turn);
  }

  public static void advance(NodeTurn turn) {
    var node = turn.node();
    var lease = managed(node);
    turn.sync =
        turn.sync.with(node.holdsLease() ? turn.sync.absences() : Map.of(), lease.isEmpty());
    if (!node.holdsLease()) {
      // A late reply to a heartbeat can renew the lease of the same leadership.
      turn.sync =
          turn.sync
              .proposing(
                  turn.sync
                      .proposal()
                      .filter(it ->
                          it.verdict().isEmpty()
                              || (it.byElection() && it.by().term() >= node.term())))
              .catchingUp(Map.of())
              .mismatching(Map.of());
    }
    if (lease.isPresent()) {
      me(node).ifPresent(it -> lead(turn, lease.get(), it));
    } else if (node.work().isIdle() && node.postgres().standby().isPresent()) {
      prepareStandby(turn, node);
    }
  }

  private static void lead(NodeTurn turn, LeaseView.Mine lease, Incarnation me) {
    var set = lease.record().sync();
    turn.sync = turn.sync.proposing(turn.sync.proposal().filter(it -> it.isOpen(lease)));
    ForeignStandbyRules.advance(turn);
    var omitted = ForeignStandbyRules.misused(turn.node(), turn.now);
    omitted.addAll(ProofRules.omitted(turn.node()));
    var standbys = StandbyRules.standbys(turn, me, lease.record(), omitted);
    var catchingUp = CatchUpRules.advance(turn, standbys);
    if (turn.sync.pace().working()) {
      return;
    }
    // Standbys that move to a successor are not lost.
    if (turn.handover.flatMap(SwitchoverOrder::standbys).isPresent()) {
      turn.emit(new NodeEffect.EndSyncSession());
      return;
    }
    if (!turn.readings.sync().state().observed()) {
      work(turn, new NodeEffect.ObserveStandbys());
      return;
    }
    if (turn.sync.proofs().needsMarker() && turn.hasCome(turn.sync.pace().notBefore())) {
      turn.sync = turn.sync.with(turn.sync.proofs().needingMarker(false));
      work(turn, new NodeEffect.WriteMarker());
      return;
    }
    var proposed = turn.sync.proposal().isPresent();
    var view =
        new SyncView(
            me,
            set,
            proposed,
            turn.sync.waitsFor().orElseThrow(),
            standbys,
            omitted,
            catchingUp,
            mayHavePatroni(turn.node()),
            turn.now);
    var step = plan(turn.node(), view);
    var suspects =
        standbys.stream()
            .anyMatch(it ->
                it.suspectedSince().isPresent()
                    && set.filter(all -> all.members().contains(it.incarnation())).isPresent());
    turn.emit(new NodeEffect.SyncPlanned(step, me));
    turn.sync =
        turn.sync.with(
            turn.sync.absences(), step instanceof SyncStep.Nothing && !proposed && !suspects);
    switch (step) {
      case SyncStep.ProposeRecord(var next, _) -> propose(turn, lease, next);
      case SyncStep.SetPostgres(var setting, _) -> apply(turn, setting);
      case SyncStep.Abandon(var setting, _) -> apply(turn, setting);
      case SyncStep.Wait _ ->
          observeAfter(turn, awaitsProof(turn.node(), turn.now) ? AWAITING_PROOF : OBSERVE_SOON);
      case SyncStep.Nothing _ ->
          observeAfter(turn, suspects ? OBSERVE_SOON : observesEvery(turn.node()).orElseThrow());
    }
  }

  private static boolean mayHavePatroni(NodeState node) {
    var members = node.members().all();
    return !members.values().stream().allMatch(MemberStatus::runsMatriarch)
        || node.syncSet().stream()
            .flatMap(it -> it.members().stream())
            .anyMatch(it -> !it.node().equals(node.self()) && !members.containsKey(it.node()));
  }

  private static SyncStep plan(NodeState node, SyncView view) {
    var step = SyncPlan.next(node.syncPolicy(node.self()), view);
    var releases =
        step instanceof SyncStep.SetPostgres(SyncSetting.Unset _, _)
            || step instanceof SyncStep.Abandon(SyncSetting.Unset _, _);
    return releases && CatchUpRules.awaitsFirstStandby(node, view)
        ? new SyncStep.Wait("a standby is catching up")
        : step;
  }

  public static void propose(NodeTurn turn, LeaseView.Mine lease, Optional<SyncSet> set) {
    if (!turn.hasCome(turn.sync.pace().notBefore())) {
      return;
    }
    var effect =
        GatedEffects.change(turn, new RecordChange.SetSyncSet(set, Optional.of(lease.ballot())));
    if (effect.isEmpty()) {
      observeAfter(turn, OBSERVE_EVERY);
      return;
    }
    turn.sync =
        turn.sync.proposing(
            Optional.of(
                new SyncProgress.Proposal(
                    lease.ballot(), lease.record().hasVoters(), set, Optional.empty())));
    turn.emit(effect.get());
  }

  public static void apply(NodeTurn turn, SyncSetting setting) {
    if (turn.hasCome(turn.sync.pace().notBefore())) {
      GatedEffects.apply(turn, setting)
          .ifPresentOrElse(it -> work(turn, it), () -> observeAfter(turn, OBSERVE_EVERY));
    }
  }

  private static void observeAfter(NodeTurn turn, Duration interval) {
    if (turn.hasCome(turn.sync.pace().beganAt().plus(interval))) {
      work(turn, new NodeEffect.ObserveStandbys());
    }
  }

  private static void prepareStandby(NodeTurn turn, NodeState node) {
    var pace = node.sync().pace();
    if (pace.working() || !node.isSynchronous() || !turn.hasCome(pace.notBefore())) {
      return;
    }
    var state = node.readings().sync().state();
    // A reload would compete with the election, and with the first commits of the new primary.
    var isLeaderChanging =
        node.holdsLease()
            || node.leader().isEmpty()
            || node.leaderStatus().filter(it -> !it.ready() || !it.role().leads()).isPresent();
    if (isLeaderChanging && state.requested().count() > 0) {
      return;
    }
    var goal =
        node.holdsLease() ? StandbyProvisions.standbyNames(node) : StandbyProvisions.prepared(node);
    if (!state.requested().sameAs(goal) || state.possible().size() > 1) {
      work(turn, new NodeEffect.PrepareStandbyNames(goal));
    }
  }

  private static void work(NodeTurn turn, NodeEffect effect) {
    turn.sync = turn.sync.with(new SyncProgress.Pace(true, turn.now, turn.sync.pace().notBefore()));
    turn.emit(effect);
  }

  public static void workEnded(NodeTurn turn, boolean failed) {
    if (failed) {
      turn.sync = turn.sync.with(turn.sync.proofs().needingMarker(true));
    }
    var pace = turn.sync.pace();
    turn.sync =
        turn.sync.with(
            new SyncProgress.Pace(
                false, pace.beganAt(), failed ? turn.after(RETRY) : pace.notBefore()));
  }

  public static void decided(NodeTurn turn, ElectionEffect.Verdict verdict) {
    var pace = turn.sync.pace();

    turn.sync =
        turn.sync.proposing(
            turn.sync
                .proposal()
                .map(it ->
                    new SyncProgress.Proposal(
                        it.by(), it.byElection(), it.set(), Optional.of(verdict))));
    switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ -> {}
      case ElectionEffect.Verdict.Refused(var reason) -> {
        turn.info("could not change the synchronous standbys: " + reason);
        turn.sync =
            turn.sync
                .proposing(Optional.empty())
                .with(new SyncProgress.Pace(pace.working(), pace.beganAt(), turn.after(RETRY)));
      }
      case ElectionEffect.Verdict.Unknown(var reason) ->
          turn.info("could not confirm the change of the synchronous standbys: " + reason);
    }
  }
}
