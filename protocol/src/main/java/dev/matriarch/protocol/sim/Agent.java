package dev.matriarch.protocol.sim;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sim.basis.Program;
import dev.matriarch.protocol.sim.mark.Mark;
import dev.matriarch.protocol.sim.mutation.Rules;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** The shell of the machine on one host. It may pause, and crash at any point of a step. */
final class Agent extends Program {
  enum CrashPoint {
    BEFORE_SAVE,
    AFTER_SAVE,
    AMID_EFFECTS
  }

  private static final long TICK_US = 30_000;

  private final Host host;
  private final World world;
  private final Rules rules;
  private final Probes probes;
  ElectionState state;
  Supervisor supervisor;
  Optional<CrashPoint> crashAt = Optional.empty();
  private long restartAfterUs;

  /** The next thing that has to be on disk cannot be written. */
  boolean diskFails;

  /** A save has failed: nothing is said any more until the agent is started anew. */
  private boolean mute;

  Agent(Host host) {
    super(host.world.time);
    this.host = host;
    world = host.world;
    rules = world.rulesOf(host.id);
    probes = new Probes(host);
    state = rules.booted(host.disk, host.now());
    supervisor = new Supervisor(host, this);
  }

  void start() {
    begins();
    crashAt = Optional.empty();
    diskFails = false;
    mute = false;
    state = rules.booted(host.disk, host.now());
    supervisor = new Supervisor(host, this);
    world.trace.step(host.id, () -> "agent starts");
    tick();
    supervisor.poll();
  }

  /** It crashes in its next step that does something, and restarts after {@code restartUs}. */
  void crashSoon(CrashPoint point, long restartUs) {
    crashAt = Optional.of(point);
    restartAfterUs = restartUs;
  }

  void restart(long afterUs) {
    if (isUp()) {
      world.trace.step(host.id, () -> "agent crashes");
      crash();
      startAfter(afterUs);
    }
  }

  private void startAfter(long delayUs) {
    inThisLife(
        delayUs,
        () -> {
          if (host.on) {
            start();
          }
        });
  }

  void receive(ElectionMessage message) {
    later(0, () -> handle(now -> new ElectionInput.Received(now, message, jitter())));
  }

  long propose(RecordChange change) {
    var id = world.nextId();
    later(0, () -> handle(now -> new ElectionInput.Propose(now, id, change)));
    return id;
  }

  boolean isMute() {
    return mute;
  }

  LeaseView view() {
    if (mute) {
      return new LeaseView.Mute(state.voter().record());
    }
    return rules.view(state, host.now());
  }

  ElectionOrders orders() {
    return rules.orders(state, host.now());
  }

  Duration jitter() {
    return world.dice.jitter(host.id, world.setup.timing().rankStep());
  }

  private void tick() {
    if (!paused()) {
      handle(now -> new ElectionInput.Tick(now, jitter()));
      probes.tick();
    }
    if (isUp()) {
      inThisLife(TICK_US, this::tick);
    }
  }

  void handle(Function<Duration, ElectionInput> made) {
    var input = made.apply(host.now());
    var before = state;
    var step = rules.step(before, input);
    world.referee.decides(before, step);
    if (mute || (diskFails && step.save().isPresent())) {
      if (!mute) {
        mute = true;
        world.marks.reached(Mark.DISK_FAILED);
        world.trace.note(host.id, () -> "the voter's disk fails; it is silent from now on");
      }
      return;
    }
    if (crashAt.isPresent() && (step.save().isPresent() || !step.effects().isEmpty())) {
      crashIn(step, before, input);
      return;
    }
    save(step);
    state = step.state();
    world.observed(host, before, input, step);
    step.effects().forEach(this::perform);
  }

  private void crashIn(ElectionStep step, ElectionState before, ElectionInput input) {
    var point = crashAt.orElseThrow();
    world.trace.step(host.id, () -> "agent crashes " + point + " of " + input);
    switch (point) {
      case BEFORE_SAVE -> step.save().ifPresent(_ -> world.marks.reached(Mark.CRASHED_UNSAVED));
      case AFTER_SAVE -> save(step);
      case AMID_EFFECTS -> {
        save(step);
        world.observed(host, before, input, step);
        var done = (int) world.dice.between(0, step.effects().size());
        step.effects().subList(0, done).forEach(this::perform);
      }
    }
    crash();
    startAfter(restartAfterUs);
  }

  private void save(ElectionStep step) {
    step.save()
        .ifPresent(it -> {
          host.disk = it;
          world.referee.stored(host, it);
        });
  }

  private void perform(ElectionEffect effect) {
    switch (effect) {
      case ElectionEffect.Send(var to, var message) -> world.network.send(host.id, to, message);
      case ElectionEffect.Decided(var id, var verdict) -> world.referee.decided(host, id, verdict);
    }
  }
}
