package dev.matriarch.actors;

import dev.matriarch.actors.etcd.LeadershipSource;
import dev.matriarch.actors.leadership.ElectionWarmUp;
import dev.matriarch.actors.leadership.LeadershipListeners;
import dev.matriarch.actors.link.Joiner;
import dev.matriarch.actors.link.LeaderProbe;
import dev.matriarch.actors.link.LinkRecovery;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.server.StatusPublisher;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.HostResources;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.status.Failover;
import dev.matriarch.protocol.status.NodeView;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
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

  /** The agents have begun then, and a host that boots has other things to do before. */
  private static final Duration REHEARSE_AFTER = Duration.ofSeconds(5);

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

  record Renew(String because) implements Command {}

  record Leads(ElectionView outlook) implements Command {}

  record Won(Failover failover) implements Command {}

  record Hears(Members.Heard heard) implements Command {}

  record PostgresLeft(boolean runsOn) implements Command {}

  record Rehearse() implements Command {}

  record TookTooLong() implements Command {}

  record NobodyLeads() implements Command {}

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
      Optional<LeadershipSource> store) {}

  private final ActorContext<Command> context;
  private final Parts parts;
  private final ActorRef<Joiner.Command> joiner;
  private final ActorRef<Supervisor.Command> supervisor;
  private final ActorRef<Operator.Command> operator;
  private final Optional<ActorRef<LeaderProbe.Command>> probe;
  private final Optional<PostgresHost> host;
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
    var actor = context.getSelf();
    var listeners =
        new LeadershipListeners(
            it -> actor.tell(new Leads(it)),
            it -> actor.tell(new Won(it)),
            it -> actor.tell(new Hears(new Members.Heard(it))),
            silent);
    var access =
        new LeadershipSource.NodeAccess(
            (request, replyTo) -> actor.tell(new Ask(request, replyTo)),
            parts.view(),
            new Latest<>(Optional.empty()));
    Consumer<String> renew = because -> actor.tell(new Renew(because));
    var leadership =
        parts
            .store()
            .map(it -> LeadershipActors.withStore(context, settings, listeners, access, it, renew))
            .orElseGet(() -> LeadershipActors.withElection(context, settings, listeners));
    var election = leadership.requests();
    joiner = context.spawn(Joiner.create(self, members, renew), "joiner");
    var _ = context.spawn(LinkRecovery.create(members.values()), "lines");
    probe =
        leadership
            .election()
            .map(to ->
                context.spawn(
                    LeaderProbe.create(members, it -> to.tell(new Election.Probed(it))),
                    "leader-probe"));
    var cluster = Cluster.get(system);
    var scheduled = new Latest<>(Optional.<ScheduledRestart>empty());
    var publisher =
        new StatusPublisher(
            parts.source(),
            parts.version(),
            () -> Joiner.life(cluster),
            leadership.members(),
            silent,
            access.report(),
            parts.view(),
            scheduled);
    var node =
        Supervisor.MACHINE.started(
            new LocalMember(
                self,
                settings.postgresql().isEmpty(),
                members.keySet(),
                settings.bootstrap().dcs(),
                !settings.virtualIps().isEmpty()));
    host =
        settings
            .postgresql()
            .map(_ ->
                new PostgresHost(
                    parts.source(), HostResources.of(parts.source(), parts.guardian())));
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
    List.of(joiner, supervisor, operator).forEach(context::watch);
    context.scheduleOnce(REHEARSE_AFTER, context.getSelf(), new Rehearse());
  }

  public static Behavior<Command> create(Parts parts) {
    return Behaviors.setup(context -> new Node(context, parts).running());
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
  static Behavior<Command> receive(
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
        ElectionWarmUp.begin(
            context.getSystem(),
            Election.Deliver.class,
            Election.Deliver::new,
            Election.Deliver::message);
        yield Behaviors.same();
      }
      case Reloaded() -> {
        host.ifPresent(it -> it.resources().reloadRequested().set(true));
        yield pass(new Supervisor.Task(NodeTask.CONFIGURE));
      }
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
    return new NodeShutdown(
            context, this::leads, heard -> pass(new Supervisor.Saw(heard)), () -> anotherLeads)
        .begin(parts.source().get());
  }
}
