package dev.matriarch.actors;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.actors.store.LeavingFile;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.status.Failover;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.store.leaving.LeavingEffect;
import dev.matriarch.protocol.store.leaving.LeavingInput;
import dev.matriarch.protocol.store.leaving.LeavingMachine;
import dev.matriarch.protocol.store.leaving.LeavingNote;
import dev.matriarch.protocol.store.leaving.LeavingState;
import dev.matriarch.protocol.store.state.StoreState;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link LeavingMachine} between the node and both who can say who leads it, and decides
 * nothing: mail for leadership goes to the one that counts, and only that one is heard.
 */
final class StoreExit extends AbstractBehavior<StoreExit.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(StoreExit.class);

  /** What this actor reacts to. */
  sealed interface Command {}

  /**
   * To whom it speaks; comes first.
   *
   * @param own absent: there is no election of the members yet
   */
  record Begin(ActorRef<Object> store, Optional<Own> own) implements Command {}

  /**
   * An operator's request.
   *
   * @param begins else only how far it is
   */
  record Leave(boolean begins, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** From the own election. */
  record Elected(ElectionView view) implements Command {}

  record Won(Failover failover) implements Command {}

  record Heard(Members.Heard heard) implements Command {}

  private record Asked(Election.Command request) implements Command {}

  private record Told(Members.Command message) implements Command {}

  private record Wished(SwitchoverRequest request) implements Command {}

  private record StoreSays(ElectionView view) implements Command {}

  private record StoreWon(Failover failover) implements Command {}

  private record StoreHeard(Members.Heard heard) implements Command {}

  private record Knew(StoreState state) implements Command {}

  /**
   * The members' own election.
   *
   * @param silent who is not heard by it
   */
  record Own(
      ActorRef<Election.Command> election,
      ActorRef<Members.Command> members,
      Latest<SortedMap<NodeId, Silence>> silent) {}

  private final LeavingMachine machine;
  private final LeavingFile file;
  private final Node.Listeners listeners;
  private final Consumer<String> renew;
  private LeavingState state;
  private Optional<Begin> with = Optional.empty();
  private Optional<Members.Heard> heard = Optional.empty();

  private StoreExit(
      ActorContext<Command> context,
      LeavingMachine machine,
      LeavingFile file,
      Optional<LeavingNote> note,
      Node.Listeners listeners,
      Consumer<String> renew) {
    super(context);
    this.machine = machine;
    this.file = file;
    this.listeners = listeners;
    this.renew = renew;
    state = LeavingState.started(note, now());
  }

  /**
   * Takes all that the own election and {@link Members} take, and what {@link Node.Listeners} hear
   * of the store.
   *
   * @param renew begins a new life of the agent; takes the reason
   */
  static Behavior<Object> create(
      NodeId self,
      LeavingFile file,
      Optional<LeavingNote> note,
      Node.Listeners listeners,
      Consumer<String> renew) {
    var behavior =
        Behaviors.<Command>setup(context ->
            new StoreExit(context, new LeavingMachine(self), file, note, listeners, renew));
    return Behaviors.transformMessages(
        Object.class,
        behavior,
        it ->
            it.match(Command.class, own -> own)
                .match(Election.Command.class, Asked::new)
                .match(Members.Command.class, Told::new)
                .match(SwitchoverRequest.class, Wished::new)
                .match(ElectionView.class, StoreSays::new)
                .match(Failover.class, StoreWon::new)
                .match(Members.Heard.class, StoreHeard::new)
                .match(StoreState.class, Knew::new));
  }

  /** Has it hear what the store says of leadership. */
  static Node.Listeners hearingStore(ActorRef<Object> exit, Node.Listeners node) {
    return new Node.Listeners(
        exit.narrow(),
        exit.narrow(),
        exit.narrow(),
        node.silent(),
        node.operator(),
        node.view(),
        node.store());
  }

  /** As above, of the own election. */
  static Node.Listeners hearingMembers(
      ActorContext<?> context, ActorRef<Object> exit, Node.Listeners node) {
    return new Node.Listeners(
        passingOn(context, exit, Elected::new),
        passingOn(context, exit, Won::new),
        passingOn(context, exit, Heard::new),
        new Latest<>(node.silent().get()),
        node.operator(),
        node.view(),
        node.store());
  }

  private static <T> ActorRef<T> passingOn(
      ActorContext<?> context, ActorRef<Object> exit, Function<T, Command> form) {
    return context.spawnAnonymous(
        Behaviors.<T>receiveMessage(it -> {
          exit.tell(form.apply(it));
          return Behaviors.same();
        }));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Begin begin -> with = Optional.of(begin);
      case Leave(var begins, var replyTo) -> replyTo.tell(answer(begins));
      case Elected(var view) -> take(new LeavingInput.MembersSay(now(), view));
      case Knew(var store) -> take(new LeavingInput.Knew(now(), store));
      case StoreSays(var view) -> take(new LeavingInput.StoreSays(now(), view));
      case Asked(Election.Tell(var local)) -> {
        toStore(new Election.Tell(local));
        take(new LeavingInput.LocalChanged(now(), local));
      }
      case Asked(var request) ->
          own().ifPresentOrElse(it -> it.election().tell(request), () -> toStore(request));
      case Told(var message) -> {
        toStore(message);
        with.flatMap(Begin::own).ifPresent(it -> it.members().tell(message));
      }
      case Wished(var request) -> toStore(request);
      case StoreWon(var failover) when !state.hasLeft() -> listeners.wins().tell(failover);
      case Won(var failover) when state.hasLeft() -> listeners.wins().tell(failover);
      case StoreHeard(var all) when !state.hasLeft() -> listeners.hears().tell(all);
      case Heard(var all) -> {
        heard = Optional.of(all);
        tellWhoIsThere();
      }
      case StoreWon _, Won _, StoreHeard _ -> {}
    }
    return this;
  }

  /** The own election, once it counts. */
  private Optional<Own> own() {
    return with.filter(_ -> state.hasLeft()).flatMap(Begin::own);
  }

  private void toStore(Object message) {
    with.filter(_ -> !state.hasLeft()).ifPresent(it -> it.store().tell(message));
  }

  private void tellWhoIsThere() {
    own()
        .ifPresent(own -> {
          listeners.silent().set(own.silent().get());
          heard.ifPresent(listeners.hears()::tell);
        });
  }

  private OperatorAnswer answer(boolean begins) {
    if (!begins) {
      return machine
          .progress(state)
          .map(it -> new OperatorAnswer(state.hasLeft() ? Result.DONE : Result.BUSY, it))
          .orElseGet(() -> OperatorAnswer.notPossible("the leader lease is still in etcd"));
    }
    var obstacle = machine.obstacle(state, now());
    if (obstacle.isPresent()) {
      return OperatorAnswer.notPossible(obstacle.get());
    }
    LOG.info("leaving etcd, as requested by an operator");
    take(new LeavingInput.Asked(now()));
    return new OperatorAnswer(
        Result.DONE, "the members were asked to switch to the built-in election");
  }

  private void take(LeavingInput input) {
    var step = machine.step(state, input);
    state = step.state();
    step.effects().forEach(this::perform);
  }

  private void perform(LeavingEffect effect) {
    switch (effect) {
      case LeavingEffect.Show(var view) -> listeners.leads().tell(view);
      case LeavingEffect.Write(var write) -> toStore(write);
      case LeavingEffect.Found(var founding) ->
          with.flatMap(Begin::own)
              .ifPresent(it -> it.election().tell(new Election.Found(founding)));
      case LeavingEffect.Tell(var local) ->
          with.flatMap(Begin::own).ifPresent(it -> it.election().tell(new Election.Tell(local)));
      case LeavingEffect.BeginAnew(var note, var because) ->
          onDisk(
              () -> {
                if (note.isPresent()) {
                  file.begin(note.get());
                } else {
                  file.callOff();
                }
                return because;
              },
              renew);
      case LeavingEffect.Leave(var note) -> {
        LOG.info("the cluster has left etcd and uses the built-in election");
        with.ifPresent(it -> it.store().tell(new StoreElection.End()));
        own().ifPresent(it -> it.election().tell(new Election.HearAll()));
        tellWhoIsThere();
        onDisk(
            () -> {
              file.write(note);
              return note;
            },
            _ -> {});
      }
      case LeavingEffect.Say(var text) -> LOG.info("{}", text);
    }
  }

  /** The keys of the store say it too, so a failure costs nothing as long as they are there. */
  private static <T> void onDisk(Callable<T> work, Consumer<T> then) {
    BlockingWork.start(
        "left-store", work, then, e -> LOG.error("could not save the progress of leaving etcd", e));
  }
}
