package dev.matriarch.actors.etcd;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.actors.leadership.LeadershipListeners;
import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.leadership.Membership;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.etcd.leaving.LeavingEffect;
import dev.matriarch.protocol.etcd.leaving.LeavingInput;
import dev.matriarch.protocol.etcd.leaving.LeavingMachine;
import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import dev.matriarch.protocol.etcd.leaving.LeavingState;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.failover.Failover;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link LeavingMachine}, and switches the agent from etcd to the built-in election.
 * Requests go to whichever of the two currently decides on leadership, and only its reports are
 * passed on.
 */
public final class EtcdMigration extends AbstractBehavior<EtcdMigration.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdMigration.class);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * Introduces the two sources of leadership, before any request arrives.
   *
   * @param election absent until the cluster begins to leave etcd
   */
  public record Begin(ActorRef<EtcdElection.Command> store, Optional<BuiltInElection> election)
      implements Command {}

  /**
   * An operator's request to leave etcd.
   *
   * @param begins false if only the progress is requested
   */
  public record Leave(boolean begins, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** Passes a switchover request to the leader through etcd. */
  public record RequestSwitchover(SwitchoverRequest request) implements Command {}

  private record Requested(LeadershipRequest request) implements Command {}

  private record Publish(MemberStatus status) implements Command {}

  private record ForgetAfter(Duration silence) implements Command {}

  private record ElectionLeadership(ElectionView view) implements Command {}

  private record ElectionWon(Failover failover) implements Command {}

  private record ElectionMembers(SortedMap<NodeId, MemberStatus> members) implements Command {}

  record EtcdLeadership(ElectionView view) implements Command {}

  record EtcdWon(Failover failover) implements Command {}

  record EtcdMembers(SortedMap<NodeId, MemberStatus> members) implements Command {}

  /** An operator's request to leave etcd, with the state by which it is checked. */
  record BeginLeaving(EtcdMachineState state, ActorRef<OperatorAnswer> replyTo)
      implements Command {}

  /**
   * Sent only while the cluster is leaving etcd. Precedes the {@link EtcdLeadership} that follows
   * from it.
   */
  record EtcdState(EtcdMachineState state) implements Command {}

  /** References to the actors of the built-in election. */
  public interface BuiltInElection {
    LeadershipRef<?> requests();

    Membership members();

    /** The members that these actors cannot reach. */
    Latest<SortedMap<NodeId, Silence>> silent();

    /** Sets the content of the first cluster record. */
    void bootstrapWith(BootstrapConfig config);

    /** Reports that the election alone decides on leadership from now on. */
    void leftEtcd();
  }

  private final LeavingMachine machine;
  private final LeavingFile file;
  private final LeadershipListeners listeners;
  private final Consumer<String> renew;
  private LeavingState state;
  private Optional<Begin> with = Optional.empty();
  private Optional<SortedMap<NodeId, MemberStatus>> heard = Optional.empty();

  private EtcdMigration(
      ActorContext<Command> context,
      LeavingMachine machine,
      LeavingFile file,
      Optional<LeavingNote> note,
      LeadershipListeners listeners,
      Consumer<String> renew) {
    super(context);
    this.machine = machine;
    this.file = file;
    this.listeners = listeners;
    this.renew = renew;
    state = LeavingState.started(note, now());
  }

  /**
   * Creates the actor.
   *
   * @param renew restarts the actor system; takes the reason
   */
  public static Behavior<Command> create(
      NodeId self,
      LeavingFile file,
      Optional<LeavingNote> note,
      LeadershipListeners listeners,
      Consumer<String> renew) {
    return Behaviors.setup(context ->
        new EtcdMigration(context, new LeavingMachine(self), file, note, listeners, renew));
  }

  public static LeadershipRef<?> requests(ActorRef<Command> exit) {
    return new LeadershipRef<>(exit, Requested::new);
  }

  public static Membership membership(ActorRef<Command> exit) {
    return new Membership() {
      @Override
      public void publish(MemberStatus status) {
        exit.tell(new Publish(status));
      }

      @Override
      public void forgetAfter(Duration silence) {
        exit.tell(new ForgetAfter(silence));
      }
    };
  }

  /** Listeners through which the built-in election reports to this actor. */
  public static LeadershipListeners electionListeners(
      ActorRef<Command> exit, Consumer<String> muted, SortedMap<NodeId, Silence> unreachable) {
    return new LeadershipListeners(
        it -> exit.tell(new ElectionLeadership(it)),
        it -> exit.tell(new ElectionWon(it)),
        it -> exit.tell(new ElectionMembers(it)),
        muted,
        new Latest<>(unreachable));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Begin begin -> with = Optional.of(begin);
      case Leave(var begins, var replyTo) when begins && !state.hasLeft() ->
          toEtcd(new EtcdElection.PrepareLeaving(replyTo));
      case Leave(var begins, var replyTo) -> replyTo.tell(answer(begins));
      case BeginLeaving(var store, var replyTo) -> {
        take(new LeavingInput.EtcdStateChanged(now(), store));
        replyTo.tell(answer(true));
      }
      case ElectionLeadership(var view) -> take(new LeavingInput.ElectionViewChanged(now(), view));
      case EtcdState(var store) -> take(new LeavingInput.EtcdStateChanged(now(), store));
      case EtcdLeadership(var view) -> take(new LeavingInput.EtcdViewChanged(now(), view));
      case Requested(LeadershipRequest.Report report) -> {
        toEtcd(new EtcdElection.Requested(report));
        take(new LeavingInput.LocalChanged(now(), report.local()));
      }
      case Requested(var request) ->
          activeElection()
              .ifPresentOrElse(
                  it -> it.requests().tell(request),
                  () -> toEtcd(new EtcdElection.Requested(request)));
      case Publish(var status) -> {
        toEtcd(new EtcdElection.Publish(status));
        with.flatMap(Begin::election).ifPresent(it -> it.members().publish(status));
      }
      case ForgetAfter(var silence) ->
          with.flatMap(Begin::election).ifPresent(it -> it.members().forgetAfter(silence));
      case RequestSwitchover(var request) -> toEtcd(new EtcdElection.RequestSwitchover(request));
      case EtcdWon(var failover) when !state.hasLeft() -> listeners.failovers().accept(failover);
      case ElectionWon(var failover) when state.hasLeft() -> listeners.failovers().accept(failover);
      case EtcdMembers(var all) when !state.hasLeft() -> listeners.members().accept(all);
      case ElectionMembers(var all) -> {
        heard = Optional.of(all);
        reportMembers();
      }
      case EtcdWon _, ElectionWon _, EtcdMembers _ -> {}
    }
    return this;
  }

  /** The built-in election, once the cluster has left etcd. */
  private Optional<BuiltInElection> activeElection() {
    return with.filter(_ -> state.hasLeft()).flatMap(Begin::election);
  }

  private void toEtcd(EtcdElection.Command message) {
    with.filter(_ -> !state.hasLeft()).ifPresent(it -> it.store().tell(message));
  }

  private void reportMembers() {
    activeElection()
        .ifPresent(own -> {
          listeners.silent().set(own.silent().get());
          heard.ifPresent(listeners.members());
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
      case LeavingEffect.Show(var view) -> listeners.leadership().accept(view);
      case LeavingEffect.Write(var write) -> toEtcd(new EtcdElection.Write(write));
      case LeavingEffect.BootstrapWith(var bootstrap) ->
          with.flatMap(Begin::election).ifPresent(it -> it.bootstrapWith(bootstrap));
      case LeavingEffect.ReportLocal(var local) ->
          with.flatMap(Begin::election)
              .ifPresent(it -> it.requests().tell(new LeadershipRequest.Report(local)));
      case LeavingEffect.Restart(var note, var because) ->
          onDisk(
              () -> {
                if (note.isPresent()) {
                  file.begin(note.get());
                } else {
                  file.cancel();
                }
                return because;
              },
              renew);
      case LeavingEffect.Leave(var note) -> {
        LOG.info("the cluster has left etcd and uses the built-in election");
        with.ifPresent(it -> it.store().tell(new EtcdElection.End()));
        activeElection().ifPresent(BuiltInElection::leftEtcd);
        reportMembers();
        onDisk(
            () -> {
              file.write(note);
              return note;
            },
            _ -> {});
      }
      case LeavingEffect.Log(var text) -> LOG.info("{}", text);
    }
  }

  /** A failure is only logged, because the keys in etcd record the progress too. */
  private static <T> void onDisk(Callable<T> work, Consumer<T> then) {
    BlockingWork.start(
        "left-store", work, then, e -> LOG.error("could not save the progress of leaving etcd", e));
  }
}
