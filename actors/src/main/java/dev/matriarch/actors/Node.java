package dev.matriarch.actors;

import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.actors.etcd.LeadershipSource;
import dev.matriarch.actors.event.EventRecorder;
import dev.matriarch.actors.leadership.ElectionWarmUp;
import dev.matriarch.actors.leadership.LeadershipListeners;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.link.Joiner;
import dev.matriarch.actors.link.LeaderProbe;
import dev.matriarch.actors.link.LinkRecovery;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.password.LocalPasswords;
import dev.matriarch.actors.password.RotationStore;
import dev.matriarch.actors.server.StatusPublisher;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.HostResources;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.password.RotationRequest;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.Failover;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
 * The root actor of an agent. It spawns the {@link Election}, the {@link Supervisor} and the other
 * actors, passes messages between them, and shuts them down in order.
 *
 * <p>The actor system ends either because the agent stops, together with PostgreSQL, or to be
 * restarted at once while PostgreSQL keeps running.
 */
public final class Node {
  public static final String ELECTION = "election";
  public static final String MEMBERS = "members";
  public static final String OPERATOR = "operator";
  private static final String PASSWORDS = "passwords";
  private static final String WAL = "wal";
  private static final String PREWARM = "prewarm";
  private static final String SETTINGS = "settings";
  private static final String CERTIFICATES = "certificates";

  /** Delays the warm-up of the election code, which should not compete with the agent's startup. */
  private static final Duration WARM_UP_AFTER = Duration.ofSeconds(5);

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(1);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** Stops the agent and PostgreSQL. */
  public record Shutdown() implements Command {}

  /** An operator's request. */
  public record Ask(OperatorRequest request, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** An operator's request to rotate passwords. */
  public record Rotate(RotationRequest request, ActorRef<OperatorAnswer> replyTo)
      implements Command {}

  /** The configuration file was reloaded. */
  public record Reloaded() implements Command {}

  /** Asks whether PostgreSQL can be left alone right now, while the agent restarts. */
  public record IsIdle(ActorRef<Boolean> replyTo) implements Command {}

  record RestartActors(String because) implements Command {}

  record RestartIfIdle(String because) implements Command {}

  record RestartPostponed(String because) implements Command {}

  record LeadershipChanged(ElectionView view) implements Command {}

  record Won(Failover failover) implements Command {}

  record MembersChanged(Members.Heard heard) implements Command {}

  record PostgresLeft(boolean runsOn) implements Command {}

  record WarmUpElection() implements Command {}

  record StopTimedOut() implements Command {}

  record NoLeaderElected() implements Command {}

  /** Why an actor system has ended. */
  public enum Ending {
    STOPPED,
    RENEWED,
    /** It failed to start, or ended unexpectedly. */
    FAILED
  }

  /**
   * The dependencies of a node.
   *
   * @param source supplies the current settings; see {@link Reloaded}
   * @param certificates empty without {@code cluster.tls}
   * @param guardian the script that runs as the parent process of PostgreSQL
   * @param version the agent's version
   * @param view is set to the member's current state
   * @param ending is set to why the actor system has ended
   * @param store present if etcd decides on leadership instead of the built-in election
   * @param ofProcess found by work that outlives the actor system
   */
  public record Parts(
      Supplier<AgentSettings> source,
      RotationStore rotations,
      Optional<CertificateStore> certificates,
      Path guardian,
      String version,
      Latest<Optional<NodeView>> view,
      Latest<Ending> ending,
      Optional<LeadershipSource> store,
      EventRecorder events,
      Problems ofProcess) {}

  private static final String VOTE = "vote";

  private final ActorContext<Command> context;
  private final Parts parts;
  private final ActorRef<Joiner.Command> joiner;
  private final ActorRef<Supervisor.Command> supervisor;
  private final ActorRef<Operator.Command> operator;
  private final Optional<ActorRef<LeaderProbe.Command>> probe;
  private final Optional<PostgresHost> host;
  private final ActorRef<Passwords.Command> passwords;
  private boolean anotherLeads;
  private boolean isRestartPostponed;

  private Node(ActorContext<Command> context, Parts parts) {
    this.context = context;
    this.parts = parts;
    var settings = parts.source().get();
    var system = context.getSystem();
    var self = settings.name();
    var book = AddressBook.open(settings);
    var members = book.addresses();
    Supplier<AgentSettings> source = () -> parts.source().get().withMembers(book.addresses());
    AgentDirectory.prepare(settings.cluster().dataDir());
    var silent = new Latest<>(Members.unheard(self, members.keySet(), parts.view().get()));
    var actor = context.getSelf();
    // A new actor system opens the voter state file again.
    parts.ofProcess().report(VOTE, Optional.empty());
    var listeners =
        new LeadershipListeners(
            it -> actor.tell(new LeadershipChanged(it)),
            it -> actor.tell(new Won(it)),
            it -> actor.tell(new MembersChanged(new Members.Heard(it))),
            it ->
                parts
                    .ofProcess()
                    .report(ConditionCode.NO_VOTE, VOTE, Optional.of("has no vote: " + it)),
            silent);
    var access =
        new LeadershipSource.NodeAccess(
            (request, replyTo) -> actor.tell(new Ask(request, replyTo)),
            parts.view(),
            new Latest<>(Optional.empty()));
    Consumer<String> renew = because -> actor.tell(new RestartActors(because));
    var leadership =
        parts
            .store()
            .map(it ->
                LeadershipActors.withEtcd(context, settings, book, listeners, access, it, renew))
            .orElseGet(() -> LeadershipActors.withElection(context, settings, book, listeners));
    var election = leadership.requests();
    joiner =
        context.spawn(
            Joiner.create(self, book, renew, because -> actor.tell(new RestartIfIdle(because))),
            "joiner");
    var _ = context.spawn(LinkRecovery.create(book), "lines");
    probe =
        leadership
            .election()
            .map(to ->
                context.spawn(
                    LeaderProbe.create(book, it -> to.tell(new Election.Probed(it))),
                    "leader-probe"));
    var cluster = Cluster.get(system);
    var scheduled = new Latest<>(Optional.<ScheduledRestart>empty());
    var publisher =
        new StatusPublisher(
            source,
            parts.version(),
            () -> Joiner.instance(cluster),
            leadership.members(),
            silent,
            access.report(),
            parts.view(),
            scheduled,
            parts.ofProcess(),
            parts.events().log()::record);
    publisher.conditions().onChange(parts.events()::changed);
    var _ =
        context.spawn(parts.events().behavior(parts.view()::get, publisher.problems()), "events");
    var node =
        Supervisor.MACHINE.started(
            new LocalMember(
                self,
                settings.postgresql().isEmpty(),
                members.keySet(),
                settings.bootstrap().dcs(),
                !settings.virtualIps().isEmpty(),
                settings.bootstrap().systemIdentifier()));
    host =
        settings
            .postgresql()
            .map(_ -> new PostgresHost(source, HostResources.of(source, parts.guardian())));
    var wal = new WalExchange(self, Peers.<WalExchange.Command>of(system, book, WAL)::of);
    host.ifPresent(it -> context.watch(context.spawn(wal.behavior(it.keptWal().bytes()), WAL)));
    supervisor =
        context.spawn(Supervisor.create(node, host, wal::of, election, publisher), "supervisor");
    host.map(it ->
            Prewarming.create(
                it,
                Peers.of(system, book, this::registered, PREWARM),
                parts.view()::get,
                publisher.warmth(),
                publisher.problems()))
        .ifPresent(it -> context.watch(context.spawn(it, PREWARM)));
    var trials =
        new SettingsExchange(
            self,
            Peers.<SettingsExchange.Command>of(system, book, this::registered, SETTINGS)::of,
            host,
            parts.view()::get);
    context.watch(context.spawn(trials.behavior(publisher.problems()), SETTINGS));
    operator =
        context.spawn(
            Operator.create(
                new Operator.Surroundings(
                    self,
                    Peers.of(system, book, OPERATOR),
                    book,
                    () -> parts.certificates().map(CertificateStore::holders).orElse(Set.of()),
                    parts.view(),
                    supervisor,
                    election,
                    host,
                    node.dynamic(),
                    scheduled,
                    leadership.store(),
                    trials)),
            OPERATOR);
    var local = new LocalPasswords(source, parts.rotations(), host, parts.view()::get);
    passwords =
        context.spawn(
            Passwords.create(
                local,
                parts.certificates(),
                Peers.of(system, book, this::registered, PASSWORDS),
                publisher.problems()),
            PASSWORDS);
    parts
        .certificates()
        .map(it ->
            CertificateExchange.create(
                it, Peers.of(system, book, this::registered, CERTIFICATES), parts.view()::get))
        .ifPresent(it -> context.watch(context.spawn(it, CERTIFICATES)));
    List.of(joiner, supervisor, operator, passwords).forEach(context::watch);
    context.scheduleOnce(WARM_UP_AFTER, context.getSelf(), new WarmUpElection());
  }

  /**
   * The agents to call when etcd holds the lease. Without {@code cluster.tls} there are none: any
   * host could register, and a cluster that came from Patroni need not have opened the agent port.
   */
  private Map<NodeId, Endpoint> registered() {
    return parts
        .certificates()
        .flatMap(_ -> parts.view().get())
        .<Map<NodeId, Endpoint>>map(NodeView::registeredAgents)
        .orElse(Map.of());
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

  /**
   * The failure of one actor ends them all. Without the supervisor, for example, the election would
   * renew the lease of a dead primary.
   */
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
      case LeadershipChanged(var view) -> leads(view);
      case Won(var failover) -> pass(new Supervisor.Won(failover));
      case MembersChanged(var heard) -> {
        joiner.tell(new Joiner.MembersChanged(heard.members()));
        probe.ifPresent(it -> it.tell(new LeaderProbe.MembersChanged(heard.members())));
        yield pass(new Supervisor.MembersChanged(heard));
      }
      case Shutdown() -> stopping();
      case Ask(var request, var replyTo) -> {
        operator.tell(new Operator.Ask(request, replyTo));
        yield Behaviors.same();
      }
      case Rotate(var request, var replyTo) -> {
        passwords.tell(new Passwords.Rotate(request, replyTo));
        yield Behaviors.same();
      }
      case RestartActors(var because) -> {
        context.getLog().warn("restarting the agent's components: {}", because);
        parts.ending().set(Ending.RENEWED);
        yield Behaviors.stopped();
      }
      case RestartIfIdle(var because) -> {
        context.ask(
            Boolean.class,
            supervisor,
            IDLE_TIMEOUT,
            Supervisor.IsIdle::new,
            (isIdle, _) ->
                Boolean.TRUE.equals(isIdle)
                    ? new RestartActors(because)
                    : new RestartPostponed(because));
        yield Behaviors.same();
      }
      case RestartPostponed(var because) -> {
        if (!isRestartPostponed) {
          context
              .getLog()
              .info("the agent's components restart after the current operation: {}", because);
        }
        isRestartPostponed = true;
        yield Behaviors.same();
      }
      case WarmUpElection() -> {
        ElectionWarmUp.begin(
            context.getSystem(),
            Election.Deliver.class,
            Election.Deliver::new,
            Election.Deliver::message);
        yield Behaviors.same();
      }
      case Reloaded() -> pass(new Supervisor.Task(NodeTask.CONFIGURE));
      case IsIdle(var replyTo) -> pass(new Supervisor.IsIdle(replyTo));
      case PostgresLeft _, StopTimedOut(), NoLeaderElected() -> Behaviors.same();
    };
  }

  private Behavior<Command> leads(ElectionView view) {
    anotherLeads = view.lease() instanceof LeaseView.Theirs;
    probe.ifPresent(it -> it.tell(new LeaderProbe.Leadership(view)));
    return pass(new Supervisor.Leadership(view));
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
            context,
            this::leads,
            heard -> pass(new Supervisor.MembersChanged(heard)),
            () -> anotherLeads)
        .begin(parts.source().get());
  }
}
