package dev.matriarch.actors.link;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Gathers evidence about the leader's host while there is a doubt about it, by opening TCP
 * connections: the kernel answers them however busy the host is. A healthy cluster is not probed.
 */
public final class LeaderProbe {
  /** Probes overlap, so that a host that returns is noticed at once and not after a timeout. */
  private static final Duration INTERVAL = Duration.ofMillis(50);

  private static final int CONNECT_TIMEOUT_MS = 1000;

  /** Name resolution has no timeout. */
  private static final int PENDING_MAX = 25;

  /** Each accepted connection costs the primary a process. */
  private static final Duration REST_AFTER_ACCEPT = Duration.ofMillis(150);

  /** The processes of a host do not end at the same instant. */
  private static final Duration AFTER_STREAM_END = Duration.ofMillis(600);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** The current leader, and whether its heartbeat is overdue. */
  public record Leadership(ElectionView view) implements Command {}

  /** Where the members' PostgreSQL servers listen. */
  public record MembersChanged(Map<NodeId, MemberStatus> members) implements Command {}

  private record Doubt(Duration lasting) implements Command {}

  private record Due() implements Command {}

  private record Done(NodeId host, Duration startedAt, Evidence found) implements Command {}

  /** The result of a probe that was started at {@code startedAt}, on the host's clock. */
  public record Answer(NodeId host, Duration startedAt, Evidence found) {}

  private enum Port {
    ACCEPTS,
    REFUSES,
    UNREACHABLE
  }

  private final ActorContext<Command> context;
  private final TimerScheduler<Command> timers;
  private final AddressBook agents;
  private final Consumer<Answer> answers;
  private final Map<NodeId, Endpoint> servers = new HashMap<>();
  private Optional<NodeId> leader = Optional.empty();
  private boolean overdue;
  private Duration doubtUntil = Duration.ZERO;
  private Duration restUntil = Duration.ZERO;
  private int pending;

  private LeaderProbe(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      AddressBook agents,
      Consumer<Answer> answers) {
    this.context = context;
    this.timers = timers;
    this.agents = agents;
    this.answers = answers;
  }

  /**
   * Probes nothing until it has a doubt.
   *
   * @param agents where the members' agents listen
   */
  public static Behavior<Command> create(AddressBook agents, Consumer<Answer> answers) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          var events = context.getSystem().eventStream();
          events.tell(new EventStream.Subscribe<>(Doubt.class, context.getSelf().narrow()));
          return Behaviors.receiveMessage(new LeaderProbe(context, timers, agents, answers)::on);
        }));
  }

  /** The local WAL receiver has ended: the first sign of a crash, before a heartbeat is due. */
  public static void streamEnded(ActorSystem<?> system) {
    system.eventStream().tell(new EventStream.Publish<>(new Doubt(AFTER_STREAM_END)));
  }

  /** Another member has lost the leader. */
  public static void once(ActorSystem<?> system) {
    system.eventStream().tell(new EventStream.Publish<>(new Doubt(INTERVAL)));
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Leadership(var view) -> {
        leader =
            view.lease() instanceof LeaseView.Theirs(var node, _)
                ? Optional.of(node)
                : Optional.empty();
        overdue = view.overdueSince().isPresent();
      }
      case MembersChanged(var members) ->
          members.forEach(
              (node, status) -> status.postgres().ifPresent(it -> servers.put(node, it)));
      case Doubt(var lasting) -> {
        var until = now().plus(lasting);
        doubtUntil = until.compareTo(doubtUntil) > 0 ? until : doubtUntil;
      }
      case Done(var host, var startedAt, var found) -> {
        pending--;
        if (found == Evidence.PRIMARY_ANSWERS) {
          restUntil = now().plus(REST_AFTER_ACCEPT);
        }
        if (found != Evidence.NO_ANSWER) {
          answers.accept(new Answer(host, startedAt, found));
        }
      }
      case Due() -> {}
    }
    var inDoubt = overdue || now().compareTo(doubtUntil) < 0;
    if (leader.isPresent() && inDoubt && !timers.isTimerActive(new Due())) {
      timers.startSingleTimer(new Due(), INTERVAL);
      probe(leader.get());
    }
    return Behaviors.same();
  }

  private void probe(NodeId host) {
    var server = servers.get(host);
    var agent = agents.addresses().get(host);
    var startedAt = now();
    if (server == null
        || agent == null
        || pending >= PENDING_MAX
        || startedAt.compareTo(restUntil) < 0) {
      return;
    }
    pending++;
    var self = context.getSelf();
    BackgroundTask.start(
        "leader-probe", () -> self.tell(new Done(host, startedAt, evidence(server, agent))));
  }

  static Evidence evidence(Endpoint server, Endpoint agent) {
    return switch (connect(server)) {
      case ACCEPTS -> Evidence.PRIMARY_ANSWERS;
      case REFUSES ->
          connect(agent) == Port.REFUSES ? Evidence.PROCESSES_GONE : Evidence.NO_PRIMARY;
      case UNREACHABLE -> Evidence.NO_ANSWER;
    };
  }

  /** Nothing is sent, and PostgreSQL does not log a connection that ends without a byte. */
  private static Port connect(Endpoint endpoint) {
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), CONNECT_TIMEOUT_MS);
      return Port.ACCEPTS;
    } catch (ConnectException _) {
      return Port.REFUSES;
    } catch (IOException _) {
      return Port.UNREACHABLE;
    }
  }
}
