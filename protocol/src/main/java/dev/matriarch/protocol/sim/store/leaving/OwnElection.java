package dev.matriarch.protocol.sim.store.leaving;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.leaving.Attempt;
import dev.matriarch.protocol.store.leaving.LeavingEffect;
import dev.matriarch.protocol.store.leaving.LeavingInput;
import dev.matriarch.protocol.store.leaving.LeavingMachine;
import dev.matriarch.protocol.store.leaving.LeavingNote;
import dev.matriarch.protocol.store.leaving.LeavingState;
import dev.matriarch.protocol.store.leaving.LeavingStep;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/** One agent's way out of the store: the machine for it, and the own election beside the store. */
public final class OwnElection {
  /** The agent and its host. */
  public interface Surroundings {
    Duration now();

    Duration jitter();

    /** Tells stores apart. */
    long nextId();

    void write(StoreWrite write);

    void send(NodeId to, ElectionMessage message);

    void decided(long id, ElectionEffect.Verdict verdict);

    void beginsAnew(String because);

    /** The store has no say any more. */
    void left();

    /** As the machine does it, or without one of its rules. */
    LeavingStep step(LeavingMachine machine, LeavingState before, LeavingInput input);

    /** As the attempt does it, or whatever it says. */
    boolean hears(Attempt attempt, ElectionMessage message);
  }

  private final NodeId self;
  private final ElectionTiming timing;
  private final Surroundings with;
  private final LeavingMachine machine;

  // On disk.
  private Optional<LeavingNote> note = Optional.empty();
  private Optional<VoterState> voter = Optional.empty();

  private LeavingState state;
  private Optional<ElectionMachine> election = Optional.empty();
  private Optional<ElectionState> standing = Optional.empty();
  private Optional<ElectionView> shown = Optional.empty();

  public OwnElection(NodeId self, double drift, Surroundings with) {
    this.self = self;
    this.with = with;
    var base = ElectionTiming.FAST;
    timing =
        new ElectionTiming(
            base.heartbeat(),
            base.suspicion(),
            base.raceBackoff(),
            base.rankStep(),
            base.roundTimeout(),
            Optional.empty(),
            drift);
    machine = new LeavingMachine(self);
    state = LeavingState.started(note, Duration.ZERO);
  }

  /** A new life of the agent. */
  public void begins() {
    var now = with.now();
    state = LeavingState.started(note, now);
    shown = Optional.empty();
    election =
        note.map(it ->
            new ElectionMachine(
                self,
                new TreeSet<>(it.members().keySet()),
                timing,
                new BootstrapConfig(5_000, Map.of())));
    if (note.isPresent() && voter.isEmpty()) {
      var prefix = new Attempt(note.get().attempt()).prefix();
      var store = new StoreId(prefix + with.nextId());
      voter = Optional.of(VoterState.fresh(self, store, Incarnation.OF_MEMBER));
    }
    standing = election.map(it -> it.booted(voter.orElseThrow(), now));
  }

  public boolean hasLeft() {
    return state.hasLeft();
  }

  /** Whether an invitation is known here. */
  public boolean isBeside() {
    return note.isPresent();
  }

  /** What the rest of the agent goes by; empty: nothing is known yet. */
  public Optional<ElectionView> view() {
    return shown;
  }

  public void tick() {
    elect(new ElectionInput.Tick(with.now(), with.jitter()));
  }

  public void hears(ElectionMessage message) {
    var beside = state.note().flatMap(LeavingNote::beside);
    if (beside.filter(it -> !with.hears(it, message)).isPresent()) {
      return;
    }
    elect(new ElectionInput.Received(with.now(), message, with.jitter()));
  }

  /** For the members' own election, if there is one here. */
  public void elect(ElectionInput input) {
    if (standing.isEmpty()) {
      return;
    }
    var step = election.orElseThrow().step(standing.get(), input);
    step.save().ifPresent(it -> voter = Optional.of(it));
    standing = Optional.of(step.state());
    for (var effect : step.effects()) {
      switch (effect) {
        case ElectionEffect.Send(var to, var message) -> with.send(to, message);
        case ElectionEffect.Decided(var id, var verdict) -> with.decided(id, verdict);
      }
    }
    var now = with.now();
    take(new LeavingInput.MembersSay(now, election.orElseThrow().outlook(step.state(), now)));
  }

  public void take(LeavingInput input) {
    var step = with.step(machine, state, input);
    state = step.state();
    for (var effect : step.effects()) {
      switch (effect) {
        case LeavingEffect.Show(var view) -> shown = Optional.of(view);
        case LeavingEffect.Write(var write) -> with.write(write);
        case LeavingEffect.Found(var founding) ->
            election =
                election.map(
                    it -> new ElectionMachine(it.self(), it.members(), it.timing(), founding));
        case LeavingEffect.Tell(var local) ->
            elect(new ElectionInput.LocalChanged(with.now(), local));
        case LeavingEffect.BeginAnew(var next, var because) -> {
          note = next;
          voter = Optional.empty();
          with.beginsAnew(because);
        }
        case LeavingEffect.Leave(var next) -> {
          note = Optional.of(next);
          with.left();
        }
        case LeavingEffect.Say _ -> {}
      }
    }
  }
}
