package dev.matriarch.actors;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.link.LeaderProbe;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.server.TurnTimer;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.persistence.VoterStore;
import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.SaveQueue;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.FencedVoters;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.leaving.Attempt;
import dev.matriarch.protocol.lifecycle.state.heard.HeardElection;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.StashBuffer;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Runs an {@link ElectionMachine}: turns messages and timers into inputs, and does what the {@link
 * SaveQueue} releases.
 *
 * <p>It decides nothing. An {@code if} about terms or leaders belongs in the machine.
 */
public final class Election {
  /** Unless the machine is {@linkplain ElectionMachine#idleUntil idle}. */
  private static final Duration TICK_EVERY = Duration.ofMillis(25);

  private static final int STASH_MAX = 1_000;

  /** The messages of this actor. */
  public sealed interface Command {}

  /** A request from another actor of this agent. */
  record Requested(LeadershipRequest request) implements Command {}

  /** From another agent's election. */
  public record Deliver(ElectionMessage message) implements Command, WireMessage {}

  /** Sets the content of the first cluster record, in case there is none yet. */
  record BootstrapWith(BootstrapConfig bootstrap) implements Command {}

  /** The cluster has left etcd, so messages are no longer filtered by attempt. */
  record LeftEtcd() implements Command {}

  /** The leader's host has answered a probe. */
  record Probed(LeaderProbe.Answer answer) implements Command {}

  private record Wake() implements Command {}

  private record Stored(VoterStore.Reply reply) implements Command {}

  private final ActorContext<Command> context;
  private final StashBuffer<Command> stash;
  private final TimerScheduler<Command> timers;
  private final TurnTimer nextTick = new TurnTimer();
  private final ActorRef<VoterStore.Command> store;
  private final ActorRef<VoterStore.Reply> stored;
  private final Consumer<ElectionView> watcher;
  private final Consumer<Failover> failovers;
  private final Consumer<String> muted;
  private final Peers<Command> peers;
  private final Map<Long, ActorRef<ElectionEffect.Verdict>> asked = new HashMap<>();
  private ElectionMachine machine;

  /** Present while this election runs beside etcd. */
  private Optional<Attempt> attempt;

  private ElectionView shown = HeardElection.NOTHING.view();
  private long nextId = 1;
  private boolean warned;
  private Duration tickedAt = Duration.ZERO;

  /**
   * The newest report from before the voter state was loaded, which waits while the disk is full.
   */
  private Optional<Command> earlyReport = Optional.empty();

  /** The dynamic configuration from which the machine's timeouts were last taken. */
  private Optional<Map<String, Object>> timedBy = Optional.empty();

  private FailoverClock clock = FailoverClock.started(now());
  private FencedVoters fenced = FencedVoters.NONE;

  /** A failover that this member has won, until its lease is shown. */
  private Optional<Failover> won = Optional.empty();

  private Election(
      ActorContext<Command> context,
      StashBuffer<Command> stash,
      TimerScheduler<Command> timers,
      ElectionMachine machine,
      ActorRef<VoterStore.Command> store,
      Peers<Command> peers,
      Consumer<ElectionView> watcher,
      Consumer<Failover> failovers,
      Consumer<String> muted,
      Optional<Attempt> attempt) {
    this.context = context;
    this.stash = stash;
    this.timers = timers;
    this.machine = machine;
    this.store = store;
    this.peers = peers;
    this.watcher = watcher;
    this.failovers = failovers;
    this.muted = muted;
    this.attempt = attempt;
    stored = context.messageAdapter(VoterStore.Reply.class, Stored::new);
  }

  /**
   * Creates the actor.
   *
   * @param watcher receives every change, including each renewal of this member's lease
   * @param failovers receives each failover that this member wins, before the watcher learns of it
   */
  static Behavior<Command> create(
      ElectionMachine machine,
      ActorRef<VoterStore.Command> store,
      Peers<Command> peers,
      Consumer<ElectionView> watcher,
      Consumer<Failover> failovers) {
    return beside(Optional.empty(), machine, store, peers, watcher, failovers, _ -> {});
  }

  /**
   * Like {@link #create}, for a cluster that may be leaving etcd.
   *
   * @param attempt if present, messages of other attempts are ignored
   * @param muted receives the reason if this member stops voting
   */
  static Behavior<Command> beside(
      Optional<Attempt> attempt,
      ElectionMachine machine,
      ActorRef<VoterStore.Command> store,
      Peers<Command> peers,
      Consumer<ElectionView> watcher,
      Consumer<Failover> failovers,
      Consumer<String> muted) {
    return Behaviors.withStash(
        STASH_MAX,
        stash ->
            Behaviors.setup(context ->
                Behaviors.withTimers(timers -> {
                  var election =
                      new Election(
                          context, stash, timers, machine, store, peers, watcher, failovers, muted,
                          attempt);
                  store.tell(new VoterStore.Load(election.stored));
                  timers.startSingleTimer(new Wake(), SaveQueue.STALLS_AFTER);
                  return election.loading();
                })));
  }

  private Behavior<Command> loading() {
    return Behaviors.receiveMessage(command ->
        switch (command) {
          case Stored(VoterStore.Loaded(var state)) -> loaded(state);
          case Stored(VoterStore.Broken(var reason)) -> broken(reason);
          case Wake _ -> {
            show(ElectionView.mute(shown));
            yield Behaviors.same();
          }
          case Stored(VoterStore.Saved _), Deliver _, Probed _ -> Behaviors.same();
          case Requested(LeadershipRequest.Report _) -> {
            earlyReport = Optional.of(command);
            yield Behaviors.same();
          }
          case Requested _, BootstrapWith _, LeftEtcd _ -> keep(command);
        });
  }

  private Behavior<Command> loaded(VoterState state) {
    context
        .getLog()
        .debug(
            "loaded the voter state: promised ballot {}, record version {}, term {}",
            state.promised(),
            state.version(),
            state.record().map(it -> it.term()).orElse(0L));
    tickWithin(TICK_EVERY);
    earlyReport.ifPresent(this::keep);
    var booted = machine.booted(state, now());
    retime(booted);
    show(machine.view(booted, now()));
    return stash.unstashAll(ready(booted, SaveQueue.of(state, SaveQueue.STALLS_AFTER)));
  }

  private Behavior<Command> ready(ElectionState state, SaveQueue saves) {
    return Behaviors.receiveMessage(command ->
        switch (command) {
          case Deliver(var message) when isOfAnotherAttempt(message) -> Behaviors.same();
          case Deliver(var message) -> {
            if (message instanceof ElectionMessage.PreVote it
                && it.round() != ElectionMessage.PreVote.INQUIRY) {
              LeaderProbe.once(context.getSystem());
            }
            yield take(state, saves, new ElectionInput.Received(now(), message, jitter()));
          }
          case Probed(LeaderProbe.Answer(var host, var startedAt, var found)) -> {
            context.getSelf().tell(new Wake()); // clients may be waiting: not at the next tick
            yield take(state, saves, new ElectionInput.Probed(now(), host, startedAt, found));
          }
          case Wake() -> {
            nextTick.fired();
            tickedAt = now();
            yield take(state, saves, new ElectionInput.Tick(tickedAt, jitter()));
          }
          case Requested(var request) -> take(state, saves, input(state, request));
          case BootstrapWith(var bootstrap) -> {
            machine =
                new ElectionMachine(machine.self(), machine.members(), machine.timing(), bootstrap);
            yield Behaviors.same();
          }
          case LeftEtcd() -> {
            attempt = Optional.empty();
            timedBy = Optional.empty();
            yield Behaviors.same();
          }
          case Stored(VoterStore.Saved _) -> {
            tickWithin(TICK_EVERY); // the released view may be old
            yield perform(state, saves.saved(now()));
          }
          case Stored(VoterStore.Broken(var reason)) -> broken(reason);
          case Stored(VoterStore.Loaded _) -> throw new IllegalStateException("loaded twice");
        });
  }

  private ElectionInput input(ElectionState state, LeadershipRequest request) {
    return switch (request) {
      case LeadershipRequest.Report(var local) -> {
        warnOnce(state);
        yield new ElectionInput.LocalChanged(now(), local);
      }
      case LeadershipRequest.Change(var change, var replyTo) -> {
        var id = nextId++;
        asked.put(id, replyTo);
        yield new ElectionInput.Propose(now(), id, change);
      }
      case LeadershipRequest.GiveUp(
              var successor,
              var walEnd,
              var because,
              var occasion,
              var took) ->
          new ElectionInput.StepDown(now(), successor, walEnd, because, occasion, took, jitter());
      case LeadershipRequest.Resign() -> new ElectionInput.Resign(now());
      case LeadershipRequest.Force(var reason, var fetches) ->
          new ElectionInput.Force(now(), reason, fetches);
    };
  }

  private boolean isOfAnotherAttempt(ElectionMessage message) {
    return attempt.isPresent() && !attempt.get().accepts(message);
  }

  private void warnOnce(ElectionState state) {
    if (!warned && machine.mayHaveLostRecord(state)) {
      warned = true;
      context
          .getLog()
          .warn(
              "the voter state file has no cluster record, but the data directory belongs to an"
                  + " existing cluster. This member waits for the leader of that cluster, and"
                  + " bootstraps a new cluster only if all members are reachable.");
    }
  }

  private Behavior<Command> take(ElectionState before, SaveQueue saves, ElectionInput input) {
    followPeers();
    var step = machine.step(before.withSaveTime(saves.saveTime(input.now())), input);
    clock = clock.seen(machine, before, input, step.state());
    won = clock.won().or(() -> won);
    fenced = fenced.seen(input);
    retime(step.state());
    var at = now();
    var idleFor = machine.idleUntil(step.state(), at).minus(at);
    tickWithin(idleFor.isPositive() ? idleFor : tickedAt.plus(TICK_EVERY).minus(at));
    var current = machine.view(step.state(), at);
    return perform(step.state(), saves.stepped(step, shown, current, input.now()));
  }

  private void tickWithin(Duration delay) {
    nextTick
        .timer(delay, now())
        .ifPresent(it -> timers.startSingleTimer(new Wake(), it.isNegative() ? Duration.ZERO : it));
  }

  private Behavior<Command> keep(Command command) {
    if (stash.isFull()) {
      context.getLog().warn("opening the voter state file is slow; requests are being dropped");
    } else {
      stash.stash(command);
    }
    return Behaviors.same();
  }

  private Behavior<Command> perform(ElectionState state, SaveQueue.Output output) {
    output.write().ifPresent(it -> store.tell(new VoterStore.Save(it, stored)));
    for (var effect : output.effects()) {
      switch (effect) {
        case ElectionEffect.Send(var to, var message) ->
            peers.of(to).ifPresent(it -> it.tell(new Deliver(message)));
        case ElectionEffect.Decided(var id, var verdict) -> answer(id, verdict);
      }
    }
    if (output.view().lease() instanceof LeaseView.Mine mine) {
      won.filter(it -> it.term() == mine.record().term()).ifPresent(failovers);
      won = Optional.empty();
    }
    show(output.view().with(fenced).withSaveTime(output.queue().recentSaveTime(now())));
    return ready(state, output.queue());
  }

  private void answer(long id, ElectionEffect.Verdict verdict) {
    var replyTo = asked.remove(id);
    if (replyTo != null) {
      replyTo.tell(verdict);
    }
  }

  private void show(ElectionView view) {
    if (!shown.equals(view)) {
      shown = view;
      watcher.accept(view);
    }
  }

  private void followPeers() {
    var others = peers.nodes();
    if (machine.members().size() != others.size() + 1 || !machine.members().containsAll(others)) {
      var members = new TreeSet<>(others);
      members.add(machine.self());
      machine = new ElectionMachine(machine.self(), members, machine.timing(), machine.bootstrap());
    }
  }

  /** Applies the timeouts of the record's dynamic configuration. */
  private void retime(ElectionState state) {
    state
        .voter()
        .record()
        .filter(it -> !Optional.of(it.config()).equals(timedBy))
        .ifPresent(record -> {
          timedBy = Optional.of(record.config());
          var dynamic = DynamicSettingsReader.read(record.config()).settings();
          var configured = ElectionTiming.of(dynamic.detection());
          // While the cluster leaves etcd, the primary has to run within both leases.
          var timing =
              attempt.isPresent() ? configured.withFenceTimeout(Optional.empty()) : configured;
          machine =
              new ElectionMachine(machine.self(), machine.members(), timing, machine.bootstrap());
        });
  }

  /** Stops voting and leading, because a voter that could forget its promises is unsafe. */
  private Behavior<Command> broken(String reason) {
    context.getLog().error("this member has stopped voting: {}", reason);
    var refused =
        new ElectionEffect.Verdict.Unknown("could not use the voter state file: " + reason);
    asked.values().forEach(it -> it.tell(refused));
    asked.clear();
    muted.accept(reason);
    watcher.accept(ElectionView.mute(shown));
    return Behaviors.receiveMessage(command -> {
      if (command instanceof Requested(LeadershipRequest.Change(_, var replyTo))) {
        replyTo.tell(refused);
      }
      return Behaviors.same();
    });
  }

  private Duration jitter() {
    var most = machine.timing().rankStep().toNanos();
    return Duration.ofNanos(ThreadLocalRandom.current().nextLong(most));
  }
}
