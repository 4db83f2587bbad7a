package dev.matriarch.protocol.store.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.state.HeldLease;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * One node's part in its cluster's way out of the store: a function from state and input to state
 * and effects. It stands between the node and both who can say who leads it.
 *
 * <p>The leader invites the members; each agent begins a new life, in which the own election runs
 * beside the store. Nobody but the store's leader can win it, and nobody serves by it. Once the
 * leader has both leases it writes a mark in place of its name, for ever. Who knows of the mark
 * goes by the own election; who does not know serves nobody, whomever the members elect.
 */
public record LeavingMachine(NodeId self) {
  /** Longer than a store is silent now and then. */
  private static final Duration SILENT_AT_START = Duration.ofSeconds(10);

  /** An agent whose disk takes notes has begun its new life by then. */
  private static final Duration BEGINS_WITHIN = Duration.ofSeconds(10);

  public LeavingStep step(LeavingState state, LeavingInput input) {
    var turn = new LeavingTurn(state, input.now());
    switch (input) {
      case LeavingInput.Knew(_, var store) -> turn.store = Optional.of(store);
      case LeavingInput.StoreSays(_, var view) -> turn.byStore = Optional.of(view);
      case LeavingInput.MembersSay(_, var view) -> {
        turn.byMembers = Optional.of(view);
        if (view.lease() instanceof LeaseView.Mine mine) {
          turn.ownUntil = later(turn.ownUntil, mine.until());
        }
      }
      case LeavingInput.LocalChanged(_, var local) -> turn.local = local;
      case LeavingInput.Asked _ -> invite(turn);
    }
    if (turn.over) {
      whenOver(turn);
    } else if (!turn.hasLeft()) {
      goByKeys(turn);
    }
    tellMembers(turn);
    show(turn);
    return turn.end();
  }

  /** Why the cluster cannot leave the store now; empty: it can, as far as this node knows. */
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
            InvitationRules.everybody(turn.keys().get()).isEmpty()
                ? Optional.of(
                    "each agent needs its own address for the connections between agents. Set"
                        + " cluster.connect_address.")
                : Optional.empty());
  }

  /** How far it is, for the operator; empty: nobody wants to leave. */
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
    InvitationRules.everybody(turn.keys().orElseThrow())
        .map(StoreChange.Leave::new)
        .ifPresent(
            it -> turn.write(LeaderRules.invite(self, turn.leading().orElseThrow().reign(), it)));
  }

  private void goByKeys(LeavingTurn turn) {
    if (turn.keys().isEmpty()) {
      tellOfSilence(turn);
      return;
    }
    var keys = turn.keys().get();
    var everybody = InvitationRules.invitation(keys);
    var invitation = everybody.filter(it -> it.members().containsKey(self));
    if (InvitationRules.isMarked(keys) && invitation.isEmpty()) {
      turn.say(
          "the cluster has left etcd without this member. In the configuration file, add '%s' to the"
                  .formatted(everybody.map(LeavingNote::section).orElse("members"))
              + " 'cluster' section, include this member in it, and remove the 'etcd3' section.");
    } else if (InvitationRules.isMarked(keys)) {
      leave(turn, invitation.get());
    } else if (turn.note.isEmpty() && invitation.isPresent()) {
      turn.beginAnew(invitation, "starting the built-in election alongside etcd");
    } else if (turn.note.isPresent() && keys.leaving().modified() != turn.note.get().attempt()) {
      turn.beginAnew(Optional.empty(), "leaving etcd was canceled");
    } else if (keys.leaving().modified() > 0) {
      turn.leading()
          .filter(_ -> turn.mayWrite())
          .ifPresent(leading -> {
            if (turn.note.isEmpty() || invitation.isEmpty()) {
              turn.say("leaving etcd was canceled: the leader has changed");
              turn.write(LeaderRules.callOff(self, leading.reign(), keys.leaving().modified()));
              return;
            }
            switch (LeaderRules.next(
                turn.end().state(), keys, leading, invitation.get(), turn.now)) {
              case LeaderRules.Move.Wait(var because) ->
                  turn.say("preparing to leave etcd: " + because);
              case LeaderRules.Move.CallOff(var because) -> {
                turn.say("leaving etcd was canceled: " + because);
                turn.write(LeaderRules.callOff(self, leading.reign(), keys.leaving().modified()));
              }
              case LeaderRules.Move.Mark() -> {
                turn.marked = true;
                turn.write(LeaderRules.mark(self, leading.reign(), keys));
              }
            }
          });
    }
  }

  /** The note is not on disk, or this life would have ended. */
  private void whenOver(LeavingTurn turn) {
    if (turn.now.compareTo(turn.triedAt.plus(BEGINS_WITHIN)) < 0) {
      return;
    }
    var invitation =
        turn.keys().filter(it -> !InvitationRules.isMarked(it)).map(it -> it.leaving().modified());
    turn.leading()
        .filter(_ -> invitation.filter(it -> it > 0).isPresent())
        .ifPresentOrElse(
            leading -> {
              turn.say("leaving etcd was canceled: this agent could not save the progress on disk");
              turn.write(LeaderRules.callOff(self, leading.reign(), invitation.orElseThrow()));
            },
            () -> turn.over = false);
  }

  private static void leave(LeavingTurn turn, LeavingNote invitation) {
    if (turn.note.isEmpty()) {
      turn.beginAnew(Optional.of(invitation), "the members elect their leader");
    } else if (turn.note.get().attempt() != invitation.attempt()) {
      turn.beginAnew(Optional.empty(), "the voter state is from an earlier attempt to leave etcd");
    } else {
      turn.note = Optional.of(invitation);
      turn.effects.add(new LeavingEffect.Leave(invitation));
    }
  }

  /** It was away when the others got to know that the store is left, and that may be off by now. */
  private static void tellOfSilence(LeavingTurn turn) {
    turn.note
        .filter(_ -> turn.now.compareTo(turn.since.plus(SILENT_AT_START)) >= 0)
        .ifPresent(it ->
            turn.say(
                "etcd is unavailable, and the cluster was about to leave it. If it has left, add"
                    + " '%s' to the 'cluster' section of the configuration file, remove the 'etcd3' section,"
                        .formatted(it.section())
                    + " and restart the agent."));
  }

  /** Only who leads by the store can be elected, and only with what runs here. */
  private void tellMembers(LeavingTurn turn) {
    if (turn.note.isEmpty()) {
      return;
    }
    var origin =
        turn.mine()
            .map(LeaseView.Mine::record)
            .filter(it -> turn.local.primaryOn().equals(Optional.of(it.timeline())))
            .filter(it -> it.systemIdentifier().isPresent());
    if (!turn.hasLeft() && origin.isPresent()) {
      var founding = BootstrapConfig.of(origin.get());
      if (!turn.founding.equals(Optional.of(founding))) {
        turn.founding = Optional.of(founding);
        turn.effects.add(new LeavingEffect.Found(founding));
      }
    }
    var local = turn.hasLeft() || origin.isPresent() ? turn.local : unable(turn.local);
    if (!turn.toldMembers.equals(Optional.of(local))) {
      turn.toldMembers = Optional.of(local);
      turn.effects.add(new LeavingEffect.Tell(local));
    }
  }

  private static LocalPostgres unable(LocalPostgres it) {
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
        Generation.NONE);
  }

  private void show(LeavingTurn turn) {
    var view = turn.hasLeft() ? turn.byMembers : turn.byStore.map(it -> withinBoth(turn, it));
    if (view.isPresent() && !turn.shown.equals(view)) {
      turn.shown = view;
      turn.effects.add(new LeavingEffect.Show(view.get()));
    }
    if (!turn.hasLeft()) {
      turn.told = later(turn.told, longest(turn));
    }
  }

  /**
   * The latest end of a lease that the guardian can have been told, also by an earlier life of this
   * agent, when leases may have been longer.
   */
  private static Duration longest(LeavingTurn turn) {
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

  /** From the mark on the members may elect another once their lease has ended. */
  private static ElectionView withinBoth(LeavingTurn turn, ElectionView view) {
    return turn.marked
            && view.lease() instanceof LeaseView.Mine(var ballot, var until, var record)
            && turn.ownUntil.compareTo(until) < 0
        ? new ElectionView(
                new LeaseView.Mine(ballot, turn.ownUntil, record),
                view.orders(),
                view.incarnation(),
                view.present(),
                view.quiet(),
                view.heir(),
                view.lost())
            .withAddressUntil(
                view.addressUntil().map(it -> Collections.min(List.of(it, turn.ownUntil))))
        : view;
  }

  private static Duration later(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
