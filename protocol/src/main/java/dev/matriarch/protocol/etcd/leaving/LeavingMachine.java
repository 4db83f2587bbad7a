package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.HeldLease;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.Generation;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * One member's part in migrating a running cluster from etcd to the built-in election: a pure
 * function from state and input to state and effects. It chooses which of the two the node machine
 * obeys.
 *
 * <p>The leader writes an invitation. Each agent then restarts its actor system, and runs the
 * election beside etcd. Only the etcd leader can win that election, and its result has no effect
 * yet. Once the leader holds both leases, it replaces its name in the leader key with a permanent
 * marker. A member that has read the marker obeys the election. One that has not cannot acquire the
 * leader key, and so cannot become a second primary.
 */
public record LeavingMachine(NodeId self) {
  /** Longer than a brief etcd outage, which needs no advice to the operator. */
  private static final Duration UNREACHABLE_ADVICE_AFTER = Duration.ofSeconds(10);

  /**
   * By this time an agent with a working disk has saved its note and restarted the actor system.
   */
  private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(10);

  public LeavingStep step(LeavingState state, LeavingInput input) {
    var turn = new LeavingTurn(state, input.now());
    switch (input) {
      case LeavingInput.EtcdStateChanged(_, var store) -> turn.store = Optional.of(store);
      case LeavingInput.EtcdViewChanged(_, var view) -> turn.etcdView = Optional.of(view);
      case LeavingInput.ElectionViewChanged(_, var view) -> {
        turn.electionView = Optional.of(view);
        if (view.lease() instanceof LeaseView.Mine mine) {
          turn.electionLeaseEnd = later(turn.electionLeaseEnd, mine.until());
        }
      }
      case LeavingInput.LocalChanged(_, var local) -> turn.local = local;
      case LeavingInput.Asked _ -> invite(turn);
    }
    var isReady = false;
    if (turn.restarting) {
      whileRestarting(turn);
    } else if (!turn.hasLeft()) {
      isReady = followKeys(turn);
    }
    // An attempt that stalls or is canceled must not cost a healthy leader its addresses.
    turn.shortening =
        isReady || turn.markerSent
            ? turn.shortening.or(() -> Optional.of(turn.now.toNanos()))
            : Optional.empty();
    updateElection(turn);
    show(turn);
    return turn.end();
  }

  /** Why the cluster cannot leave etcd now, as far as this member knows. */
  public Optional<String> obstacle(LeavingState state, Duration now) {
    var turn = new LeavingTurn(state, now);
    if (state.hasLeft()) {
      return Optional.of("this cluster does not use etcd: the members elect their leader");
    }
    if (turn.keys().isEmpty() || turn.leading().isEmpty()) {
      return Optional.of("this member is not the leader. Send the request to the leader.");
    }
    if (turn.keys().get().leaving().modified() > 0) {
      return Optional.of("the cluster is already leaving etcd");
    }
    return InvitationRules.obstacle(turn.keys().get())
        .or(() ->
            InvitationRules.allMembers(turn.keys().get()).isEmpty()
                ? Optional.of(
                    "each agent needs its own address for the connections between agents. Set"
                        + " cluster.connect_address.")
                : Optional.empty());
  }

  /** The progress, for the operator. Empty if no attempt is in progress. */
  public Optional<String> progress(LeavingState state) {
    if (state.hasLeft()) {
      return Optional.of("the members elect their leader");
    }
    var isInvited =
        state.store().flatMap(it -> it.memory()).filter(it -> it.keys().leaving().modified() > 0);
    return state.note().isEmpty() && isInvited.isEmpty()
        ? Optional.empty()
        : Optional.of(
            state.because().isEmpty()
                ? "the members are preparing the built-in election"
                : state.because());
  }

  private void invite(LeavingTurn turn) {
    if (obstacle(turn.end().state(), turn.now).isPresent()) {
      return;
    }
    InvitationRules.allMembers(turn.keys().orElseThrow())
        .map(EtcdChange.Leave::new)
        .ifPresent(it ->
            turn.write(LeavingLeaderRules.invite(self, turn.leading().orElseThrow().tenure(), it)));
  }

  /** Returns whether this member is the leader, and about to send the marker. */
  private boolean followKeys(LeavingTurn turn) {
    if (turn.keys().isEmpty()) {
      adviseIfEtcdIsGone(turn);
      return false;
    }
    var keys = turn.keys().get();
    var everybody = InvitationRules.invitation(keys);
    var invitation = everybody.filter(it -> it.members().containsKey(self));
    if (InvitationRules.isMarked(keys) && invitation.isEmpty()) {
      turn.log(
          "the cluster has left etcd without this member. In the configuration file, add '%s' to the"
                  .formatted(everybody.map(LeavingNote::section).orElse("members"))
              + " 'cluster' section, include this member in it, and remove the 'etcd3' section.");
    } else if (InvitationRules.isMarked(keys)) {
      leave(turn, invitation.get());
    } else if (turn.note.isEmpty() && invitation.isPresent()) {
      turn.restart(invitation, "starting the built-in election alongside etcd");
    } else if (turn.note.isPresent() && keys.leaving().modified() != turn.note.get().attempt()) {
      turn.restart(Optional.empty(), "leaving etcd was canceled");
    } else if (keys.leaving().modified() > 0 && turn.mayWrite()) {
      return turn.leading().map(it -> lead(turn, keys, it, invitation)).orElse(false);
    }
    return false;
  }

  private boolean lead(
      LeavingTurn turn, EtcdKeys keys, EtcdRole.Leading leading, Optional<LeavingNote> invitation) {
    var move =
        turn.note.isEmpty() || invitation.isEmpty()
            ? new LeavingLeaderRules.Move.Cancel("the leader has changed")
            : LeavingLeaderRules.next(
                turn.end().state(), keys, leading, invitation.get(), turn.now);
    switch (move) {
      case LeavingLeaderRules.Move.Wait(var because) ->
          turn.log("preparing to leave etcd: " + because);
      case LeavingLeaderRules.Move.Cancel(var because) -> {
        turn.log("leaving etcd was canceled: " + because);
        turn.write(LeavingLeaderRules.cancel(self, leading.tenure(), keys.leaving().modified()));
      }
      case LeavingLeaderRules.Move.Shorten() -> {}
      case LeavingLeaderRules.Move.Mark() -> {
        turn.markerSent = true;
        turn.write(LeavingLeaderRules.mark(self, leading.tenure(), keys));
      }
    }
    return move instanceof LeavingLeaderRules.Move.Shorten;
  }

  /**
   * Handles a restart that does not happen because the note is not saved. The leader cancels the
   * attempt, and any other member tries again.
   */
  private void whileRestarting(LeavingTurn turn) {
    if (turn.now.compareTo(turn.triedAt.plus(RESTART_TIMEOUT)) < 0) {
      return;
    }
    var invitation =
        turn.keys().filter(it -> !InvitationRules.isMarked(it)).map(it -> it.leaving().modified());
    var leading = turn.leading();
    if (leading.isPresent() && invitation.filter(it -> it > 0).isPresent()) {
      turn.log("leaving etcd was canceled: this agent could not save the progress on disk");
      turn.write(LeavingLeaderRules.cancel(self, leading.get().tenure(), invitation.orElseThrow()));
    } else {
      turn.restarting = false;
    }
  }

  private static void leave(LeavingTurn turn, LeavingNote invitation) {
    if (turn.note.isEmpty()) {
      turn.restart(Optional.of(invitation), "the members elect their leader");
    } else if (turn.note.get().attempt() != invitation.attempt()) {
      turn.restart(Optional.empty(), "the voter state is from an earlier attempt to leave etcd");
    } else {
      turn.note = Optional.of(invitation);
      turn.effects.add(new LeavingEffect.Leave(invitation));
    }
  }

  /**
   * This member may have been down when the cluster left etcd, and etcd may have been shut down
   * since.
   */
  private static void adviseIfEtcdIsGone(LeavingTurn turn) {
    if (turn.note.isPresent()
        && turn.now.compareTo(turn.since.plus(UNREACHABLE_ADVICE_AFTER)) >= 0) {
      turn.log(
          "etcd is unavailable, and the cluster was about to leave it. If it has left, add"
              + " '%s' to the 'cluster' section of the configuration file, remove the 'etcd3' section,"
                  .formatted(turn.note.get().section())
              + " and restart the agent.");
    }
  }

  /**
   * Until the cluster has left etcd, only the etcd leader with its running primary is eligible in
   * the election.
   */
  private void updateElection(LeavingTurn turn) {
    if (turn.note.isEmpty()) {
      return;
    }
    var origin =
        turn.mine()
            .map(LeaseView.Mine::record)
            .filter(it -> turn.local.primaryOn().equals(Optional.of(it.timeline())))
            .filter(it -> it.systemIdentifier().isPresent());
    if (!turn.hasLeft() && origin.isPresent()) {
      var bootstrap = BootstrapConfig.of(origin.get());
      if (!turn.bootstrap.equals(Optional.of(bootstrap))) {
        turn.bootstrap = Optional.of(bootstrap);
        turn.effects.add(new LeavingEffect.BootstrapWith(bootstrap));
      }
    }
    var local = turn.hasLeft() || origin.isPresent() ? turn.local : ineligible(turn.local);
    if (!turn.reportedLocal.equals(Optional.of(local))) {
      turn.reportedLocal = Optional.of(local);
      turn.effects.add(new LeavingEffect.ReportLocal(local));
    }
  }

  private static LocalPostgres ineligible(LocalPostgres it) {
    return new LocalPostgres(
        false,
        it.hasData(),
        it.primaryOn(),
        it.position(),
        it.systemIdentifier(),
        it.priority(),
        it.lagMaxBytes(),
        it.replication(),
        it.guardedFor(),
        it.onLeadersSite(),
        Generation.NONE,
        false,
        it.archivedTimeline(),
        it.releases(),
        it.followsSource());
  }

  private void show(LeavingTurn turn) {
    var view =
        turn.hasLeft()
            ? turn.electionView
            : turn.etcdView.map(it -> shortened(turn, withinBoth(turn, it)));
    if (view.isPresent() && !turn.shown.equals(view)) {
      turn.shown = view;
      turn.effects.add(new LeavingEffect.Show(view.get()));
    }
    if (!turn.hasLeft()) {
      turn.guardianDeadline = later(turn.guardianDeadline, latestDeadline(turn));
    }
  }

  /**
   * The latest deadline that the guardian may have. That includes one from before the restart of
   * the actor system, when the lease may have been longer.
   */
  private static Duration latestDeadline(LeavingTurn turn) {
    var now =
        turn.shown.map(ElectionView::lease).stream()
            .filter(LeaseView.Mine.class::isInstance)
            .map(it -> ((LeaseView.Mine) it).until())
            .findFirst()
            .orElse(Duration.ZERO);
    var ofKeys = turn.keys().flatMap(it -> it.status().value()).flatMap(StatusKey::lease);
    var asked = turn.store.flatMap(it -> it.lease()).map(HeldLease::asked);
    var earlier = later(ofKeys.orElse(Duration.ZERO), asked.orElse(Duration.ZERO));
    return later(now, turn.since.plus(earlier));
  }

  /**
   * Limits the lease to that of the election once the marker was sent. If the write was applied,
   * the members can elect another leader when that lease expires.
   */
  private static ElectionView withinBoth(LeavingTurn turn, ElectionView view) {
    return turn.markerSent
            && view.lease() instanceof LeaseView.Mine(var ballot, var until, var record)
            && turn.electionLeaseEnd.compareTo(until) < 0
        ? view.withLease(new LeaseView.Mine(ballot, turn.electionLeaseEnd, record), view)
        : view;
  }

  /**
   * Limits the addresses' deadline to that of the election, and asks the node for a confirmation.
   * It gives the keeper its order before it reports.
   */
  private static ElectionView shortened(LeavingTurn turn, ElectionView view) {
    if (turn.shortening.isEmpty()) {
      return view;
    }
    var granted = turn.electionView.flatMap(ElectionView::addressUntil);
    return view.with()
        .addressUntil(
            view.addressUntil()
                .flatMap(own -> granted.map(it -> Collections.min(List.of(own, it)))))
        .orders(view.orders().orGuarding(turn.shortening))
        .build();
  }

  private static Duration later(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
