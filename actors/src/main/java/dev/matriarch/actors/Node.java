package dev.matriarch.actors;

import dev.matriarch.actors.link.Joiner;
import dev.matriarch.actors.link.LeaderProbe;
import dev.matriarch.actors.link.LinkRecovery;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.Site;
import dev.matriarch.actors.postgres.file.AgentDirectory;
import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.actors.store.LeavingFile;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.persistence.VoterStore;
import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.status.Failover;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.StoreReport;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.leaving.Attempt;
import dev.matriarch.protocol.store.leaving.LeavingNote;
import dev.matriarch.protocol.store.state.StoreState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * Guardian of one host's agent: owns the others, and ends them in order.
 *
 * <p>The end of its actor system has a reason: the agent was asked to stop, with PostgreSQL; or it
 * begins a new life at once, and PostgreSQL goes on.
 */
public final class Node {
  public static final String ELECTION = "election";
  public static final String MEMBERS = "members";
  public static final String OPERATOR = "operator";
  private static final Duration STOP_TIMEOUT_AT_LEAST = Duration.ofSeconds(90);

  /** The agents have begun then, and a host that boots has other things to do before. */
  private static final Duration REHEARSE_AFTER = Duration.ofSeconds(5);

  /** Nothing that is busy shall cost the lease. */
  private static final DispatcherSelector OWN_THREAD =
      DispatcherSelector.fromConfig("matriarch.election-dispatcher");

  private static final Duration HAND_OVER_AT_MOST = Duration.ofSeconds(1);

  /** What this actor reacts to. */
  public sealed interface Command {}

  /** End the agent, and PostgreSQL with it. */
  public record Shutdown() implements Command {}

  /** What an operator asks for. */
  public record Ask(OperatorRequest request, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** The source of the settings has others. */
  public record Reloaded() implements Command {}

  /** Asks whether PostgreSQL can be left alone right now, while the agent restarts. */
  public record IsIdle(ActorRef<Boolean> replyTo) implements Command {}

  private record Renew(String because) implements Command {}

  private record Leads(ElectionView outlook) implements Command {}

  private record Won(Failover failover) implements Command {}

  private record Hears(Members.Heard heard) implements Command {}

  private record PostgresLeft(boolean runsOn) implements Command {}

  private record Rehearse() implements Command {}

  private record TookTooLong() implements Command {}

  private record NobodyLeads() implements Command {}

  /** How a life of the agent ended. */
  public enum Ending {
    STOPPED,
    RENEWED,
    /** It never began, or nobody had asked for its end. */
    FAILED
  }

  /**
   * What a node is made of.
   *
   * @param source of the settings in force; see {@link Reloaded}
   * @param guardian the program that is the parent of PostgreSQL
   * @param version of the agent
   * @param view gets the newest picture
   * @param ending says afterwards why the actor system ended
   * @param store who decides on leadership in place of the members' own election
   */
  public record Parts(
      Supplier<AgentSettings> source,
      Path guardian,
      String version,
      Latest<Optional<NodeView>> view,
      Latest<Ending> ending,
      Optional<Keeper> store) {}

  /** Decides on leadership, and passes on what members say of themselves. */
  public interface Keeper {
    /**
     * Begins to.
     *
     * @param exit hears what is known of the store, before the listeners hear what follows from it
     * @return takes {@link Election.Request}, {@link Members.Publish}, a {@link SwitchoverRequest}
     *     for the leader, and a {@link StoreWrite}
     */
    Behavior<Object> begin(AgentSettings settings, Listeners listeners, ActorRef<StoreState> exit);
  }

  /**
   * Who hears of it.
   *
   * @param leads is told whenever leadership changes, a renewal of the own lease included
   * @param wins is told of each fail-over that this node wins, before {@code leads} is
   * @param hears is told who is there
   * @param silent gets who was there and is silent, for operators
   * @param operator carries out what operators have asked of the leader
   * @param view has the newest picture of this node
   * @param store gets what is shown about etcd
   */
  public record Listeners(
      ActorRef<ElectionView> leads,
      ActorRef<Failover> wins,
      ActorRef<Members.Heard> hears,
      Latest<SortedMap<NodeId, Silence>> silent,
      ActorRef<Ask> operator,
      Latest<Optional<NodeView>> view,
      Latest<Optional<StoreReport>> store) {}

  /** Whom the rest of the node speaks to about leadership and the other members. */
  private record Leadership(
      ActorRef<Election.Command> election,
      ActorRef<Members.Command> members,
      Optional<ActorRef<Object>> store) {}

  private final ActorContext<Command> context;
  private final Parts parts;
  private final ActorRef<Joiner.Command> joiner;
  private final ActorRef<Supervisor.Command> supervisor;
  private final ActorRef<Operator.Command> operator;
  private final Optional<ActorRef<LeaderProbe.Command>> probe;
  private boolean anotherLeads;

  private Node(ActorContext<Command> context, Parts parts) {
    this.context = context;
    this.parts = parts;
    var settings = parts.source().get();
    var system = context.getSystem();
    var self = settings.name();
    var members = settings.cluster().members();
    AgentDirectory.prepare(settings.cluster().dataDir());
    var silent = new Latest<>(Members.unheard(self, members.keySet(), parts.view().get()));
    var listeners =
        new Listeners(
            context.messageAdapter(ElectionView.class, Leads::new),
            context.messageAdapter(Failover.class, Won::new),
            context.messageAdapter(Members.Heard.class, Hears::new),
            silent,
            context.getSelf().narrow(),
            parts.view(),
            new Latest<>(Optional.empty()));
    var leadership =
        parts
            .store()
            .map(it -> by(it, listeners))
            .orElseGet(() -> byElection(Optional.empty(), listeners));
    var election = leadership.election();
    var told = leadership.members();
    joiner =
        context.spawn(
            Joiner.create(self, members, because -> context.getSelf().tell(new Renew(because))),
            "joiner");
    var _ = context.spawn(LinkRecovery.create(members.values()), "lines");
    probe =
        leadership.store().isPresent()
            ? Optional.empty()
            : Optional.of(
                context.spawn(
                    LeaderProbe.create(members, it -> election.tell(new Election.Probed(it))),
                    "leader-probe"));
    var cluster = Cluster.get(system);
    var scheduled = new Latest<>(Optional.<ScheduledRestart>empty());
    var publisher =
        new StatusPublisher(
            parts.source(),
            parts.version(),
            () -> Joiner.life(cluster),
            told,
            silent,
            listeners.store(),
            parts.view(),
            scheduled);
    var node =
        Supervisor.MACHINE.started(
            new LocalMember(
                self,
                settings.postgresql().isEmpty(),
                members.keySet(),
                settings.bootstrap().dcs()));
    var host =
        settings
            .postgresql()
            .map(_ -> new PostgresHost(parts.source(), Site.of(parts.source(), parts.guardian())));
    supervisor = context.spawn(Supervisor.create(node, host, election, publisher), "supervisor");
    operator =
        context.spawn(
            Operator.create(
                new Operator.Surroundings(
                    self,
                    Peers.of(system, self, members, OPERATOR),
                    parts.view(),
                    supervisor,
                    election,
                    host,
                    node.dynamic(),
                    scheduled,
                    leadership.store())),
            OPERATOR);
    List.of(election, told, joiner, supervisor, operator).forEach(context::watch);
    context.scheduleOnce(REHEARSE_AFTER, context.getSelf(), new Rehearse());
  }

  public static Behavior<Command> create(Parts parts) {
    return Behaviors.setup(context -> new Node(context, parts).running());
  }

  private Leadership byElection(Optional<Attempt> attempt, Listeners listeners) {
    var settings = parts.source().get();
    var self = settings.name();
    var members = settings.cluster().members();
    var system = context.getSystem();
    var store = context.spawn(VoterStore.create(), "voter-store", OWN_THREAD);
    context.watch(store);
    var election =
        context.spawn(
            Election.beside(
                attempt,
                machine(settings),
                store,
                Peers.of(system, self, members, ELECTION),
                listeners.leads(),
                listeners.wins()),
            ELECTION,
            OWN_THREAD);
    var told =
        context.spawn(
            Members.create(
                Peers.of(system, self, members, MEMBERS), listeners.hears(), listeners.silent()),
            MEMBERS);
    return new Leadership(election, told, Optional.empty());
  }

  private Leadership by(Keeper store, Listeners listeners) {
    var settings = parts.source().get();
    var file = new LeavingFile(settings.cluster().dataDir());
    var note = file.atStart();
    var exit =
        context.spawn(
            StoreExit.create(
                settings.name(),
                file,
                note,
                listeners,
                because -> context.getSelf().tell(new Renew(because))),
            "leadership",
            OWN_THREAD);
    var heard = StoreExit.hearingStore(exit, listeners);
    var keeper = context.spawn(store.begin(settings, heard, exit.narrow()), "store", OWN_THREAD);
    context.watch(keeper);
    exit.tell(new StoreExit.Begin(keeper, note.map(it -> beside(it, exit, listeners))));
    return new Leadership(exit.narrow(), exit.narrow(), Optional.of(exit));
  }

  /** The own election, which counts once the cluster has left the store. */
  private StoreExit.Own beside(LeavingNote note, ActorRef<Object> exit, Listeners listeners) {
    var heard = StoreExit.hearingMembers(context, exit, listeners);
    var own = byElection(note.beside(), heard);
    List.of(own.election(), own.members()).forEach(context::watch);
    return new StoreExit.Own(own.election(), own.members(), heard.silent());
  }

  private static ElectionMachine machine(AgentSettings settings) {
    var founding = settings.bootstrap().dcs();
    var dynamic = DynamicSettingsReader.read(founding).settings();
    return new ElectionMachine(
        settings.name(),
        new TreeSet<>(settings.cluster().members().keySet()),
        ElectionTiming.of(dynamic.detection()),
        new BootstrapConfig(dynamic.ttl().toMillis(), founding));
  }

  private Behavior<Command> running() {
    return receive(
        this::whileRunning,
        failed -> {
          context
              .getLog()
              .error(
                  "the internal component \"{}\" has failed; restarting the agent's components",
                  failed);
          parts.ending().set(Ending.RENEWED);
          return Behaviors.stopped();
        });
  }

  /** None of the actors can do without another: a lease would be renewed for a dead primary. */
  private static Behavior<Command> receive(
      Function<Command, Behavior<Command>> onCommand, Function<String, Behavior<Command>> failed) {
    return Behaviors.receive(Command.class)
        .onAnyMessage(onCommand::apply)
        .onSignal(ChildFailed.class, it -> failed.apply(it.getRef().path().name()))
        .onSignal(Terminated.class, _ -> Behaviors.same())
        .build();
  }

  private Behavior<Command> whileRunning(Command command) {
    return switch (command) {
      case Leads(var outlook) -> leads(outlook);
      case Won(var failover) -> pass(new Supervisor.Won(failover));
      case Hears(var heard) -> {
        joiner.tell(new Joiner.Saw(heard.members()));
        probe.ifPresent(it -> it.tell(new LeaderProbe.Saw(heard.members())));
        yield pass(new Supervisor.Saw(heard));
      }
      case Shutdown() -> stopping();
      case Ask(var request, var replyTo) -> {
        operator.tell(new Operator.Ask(request, replyTo));
        yield Behaviors.same();
      }
      case Renew(var because) -> {
        context.getLog().warn("restarting the agent's components: {}", because);
        parts.ending().set(Ending.RENEWED);
        yield Behaviors.stopped();
      }
      case Rehearse() -> {
        ElectionWarmUp.begin(context.getSystem());
        yield Behaviors.same();
      }
      case Reloaded() -> pass(new Supervisor.Task(NodeTask.CONFIGURE));
      case IsIdle(var replyTo) -> pass(new Supervisor.IsIdle(replyTo));
      case PostgresLeft _, TookTooLong(), NobodyLeads() -> Behaviors.same();
    };
  }

  private Behavior<Command> leads(ElectionView outlook) {
    anotherLeads = outlook.lease() instanceof LeaseView.Theirs;
    probe.ifPresent(it -> it.tell(new LeaderProbe.Leadership(outlook)));
    return pass(new Supervisor.Leadership(outlook));
  }

  private Behavior<Command> pass(Supervisor.Command command) {
    supervisor.tell(command);
    return Behaviors.same();
  }

  private Behavior<Command> stopping() {
    context
        .getLog()
        .info("shutting down the agent; PostgreSQL is stopped too, unless the cluster is paused");
    parts.ending().set(Ending.STOPPED);
    var down =
        context.messageAdapter(Supervisor.Stopped.class, it -> new PostgresLeft(it.runsOn()));
    supervisor.tell(new Supervisor.Stop(down));
    context.scheduleOnce(stopTimeout(), context.getSelf(), new TookTooLong());
    return receive(
        this::whileStopping,
        failed -> {
          context
              .getLog()
              .error(
                  "the internal component \"{}\" has failed; PostgreSQL may still be running",
                  failed);
          return Behaviors.stopped();
        });
  }

  private Behavior<Command> whileStopping(Command command) {
    return switch (command) {
      case Leads(var outlook) -> leads(outlook);
      case Hears(var heard) -> pass(new Supervisor.Saw(heard));
      case PostgresLeft(var runsOn) when runsOn -> {
        context.getLog().info("the cluster is paused: PostgreSQL keeps running without the agent");
        yield Behaviors.stopped();
      }
      case PostgresLeft _ -> {
        context.getLog().info("PostgreSQL is stopped");
        yield anotherLeads ? Behaviors.stopped() : handingOver();
      }
      case TookTooLong() -> {
        context.getLog().error("could not stop PostgreSQL in time; the agent exits anyway");
        yield Behaviors.stopped();
      }
      case Won _, Shutdown(), Renew _, NobodyLeads(), Ask _, IsIdle _, Rehearse(), Reloaded() ->
          Behaviors.same();
    };
  }

  /**
   * The lease's release must reach the others before the transport ends, and this node's vote may
   * be the one that the next leader lacks: else nobody leads before the lease would have ended.
   */
  private Behavior<Command> handingOver() {
    context.scheduleOnce(HAND_OVER_AT_MOST, context.getSelf(), new NobodyLeads());
    return receive(this::whileHandingOver, _ -> Behaviors.stopped());
  }

  private Behavior<Command> whileHandingOver(Command command) {
    return switch (command) {
      case Leads(ElectionView(LeaseView.Theirs(var leader, _), _, _, _, _, _, _, _, _, _)) -> {
        context.getLog().info("{} is the new leader; the agent exits", leader);
        yield Behaviors.stopped();
      }
      case NobodyLeads() -> {
        context.getLog().info("no new leader has been elected yet; the agent exits");
        yield Behaviors.stopped();
      }
      case Leads _,
          Won _,
          Hears _,
          Shutdown(),
          Renew _,
          PostgresLeft _,
          TookTooLong(),
          Ask _,
          IsIdle _,
          Rehearse(),
          Reloaded() ->
          Behaviors.same();
    };
  }

  private Duration stopTimeout() {
    var configured = parts.source().get().postgresql().map(it -> it.pgCtlTimeout().plusSeconds(30));
    return configured
        .filter(it -> it.compareTo(STOP_TIMEOUT_AT_LEAST) > 0)
        .orElse(STOP_TIMEOUT_AT_LEAST);
  }
}
