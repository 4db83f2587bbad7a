package dev.matriarch.actors.port;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.Terminated;
import org.apache.pekko.io.Tcp;
import org.apache.pekko.io.TcpMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on behalf of Pekko's transport, and limits the number and time of connections that have
 * not authenticated. Without TLS, the first bytes count as authentication.
 *
 * <p>No connection is ever refused, because other members take a refusal for a dead agent. Members'
 * addresses and other addresses have separate limits, as do silent connections and handshakes.
 */
final class Gate extends AbstractActorWithTimers {
  private static final Logger LOG = LoggerFactory.getLogger(Gate.class);
  private static final int BACKLOG = 1024;
  private static final int MEMBER_ADDRESSES_MAX = 256;
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(10);

  /** Between handshakes with unknown addresses, which take CPU time from the heartbeats. */
  private static final Duration STRANGER_INTERVAL = Duration.ofMillis(50);

  record MemberAddress(InetAddress address) {}

  record HandshakeBegun(SSLEngine engine) {}

  record HandshakeDone(SSLSession session) {}

  private record Expired(ActorRef relay) {}

  private enum Pause {
    STRANGERS,
    WARNINGS,
    /** TLS does not say which connection an engine is for, so they are passed on one at a time. */
    UNTIL_ENGINE
  }

  private static final class Pending {
    final ActorRef relay;
    final Tcp.Connected connected;
    final Lobbies lobbies;
    boolean isPassedOn;
    Optional<SSLEngine> engine = Optional.empty();

    Pending(ActorRef relay, Tcp.Connected connected, Lobbies lobbies) {
      this.relay = relay;
      this.connected = connected;
      this.lobbies = lobbies;
    }

    InetAddress origin() {
      return connected.remoteAddress().getAddress();
    }
  }

  private record Lobbies(Lobby<Pending> silent, Lobby<Pending> handshaking) {
    Optional<Pending> next() {
      return handshaking.next(it -> !it.isPassedOn);
    }
  }

  private final Tcp.Bind bind;
  private final boolean usesTls;
  private final Duration timeout;
  private final Lobbies members = new Lobbies(new Lobby<>(), new Lobby<>());
  private final Lobbies strangers = new Lobbies(new Lobby<>(), new Lobby<>());
  private final Map<ActorRef, Pending> pending = new HashMap<>();
  private final SequencedSet<InetAddress> memberAddresses = new LinkedHashSet<>();
  private ActorRef listener = getContext().getSystem().deadLetters();
  private Optional<Pending> lastPassedOn = Optional.empty();
  private int demand;

  Gate(Tcp.Bind bind, boolean usesTls, Duration timeout) {
    this.bind = bind;
    this.usesTls = usesTls;
    this.timeout = timeout;
  }

  @Override
  public void preStart() {
    getContext().watch(bind.handler());
    Tcp.get(getContext().getSystem())
        .manager()
        .tell(
            new Tcp.Bind(getSelf(), bind.localAddress(), BACKLOG, bind.options(), true), getSelf());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .matchAny(message -> {
          on(message);
          passOn();
        })
        .build();
  }

  private void on(Object message) {
    switch (message) {
      case Tcp.Bound bound -> {
        listener = getContext().watch(getSender());
        listener.tell(TcpMessage.resumeAccepting(1), getSelf());
        bind.handler().tell(bound, getSelf());
      }
      case Tcp.Connected connected -> accept(connected, getSender());
      case Tcp.ResumeAccepting resume -> demand = resume.batchSize();
      case Tcp.Command unbind -> listener.tell(unbind, getSelf());
      case Tcp.Event result -> bind.handler().tell(result, getSelf());
      case MemberAddress(var address) -> remember(address);
      case Relay.FirstBytes() -> find(getSender()).ifPresent(this::queue);
      case HandshakeBegun(var engine) -> {
        lastPassedOn.ifPresent(it -> it.engine = Optional.of(engine));
        getTimers().cancel(Pause.UNTIL_ENGINE);
      }
      case HandshakeDone(var session) ->
          List.copyOf(pending.values()).stream()
              .filter(it -> it.engine.map(SSLEngine::getSession).equals(Optional.of(session)))
              .forEach(this::admit);
      case Expired(var relay) ->
          find(relay).ifPresent(it -> close(it, "it did not authenticate in time"));
      case Terminated it when List.of(listener, bind.handler()).contains(it.actor()) ->
          getContext().stop(getSelf());
      case Terminated it -> find(it.actor()).ifPresent(this::forget);
      case Pause _ -> {}
      default -> unhandled(message);
    }
  }

  private Optional<Pending> find(ActorRef relay) {
    return Optional.ofNullable(pending.get(relay));
  }

  private void accept(Tcp.Connected connected, ActorRef socket) {
    listener.tell(TcpMessage.resumeAccepting(1), getSelf());
    var props = Props.create(Relay.class, () -> new Relay(socket));
    var relay =
        getContext().watch(getContext().actorOf(props.withDispatcher(AgentPort.DISPATCHER)));
    var isMember = memberAddresses.contains(connected.remoteAddress().getAddress());
    var connection = new Pending(relay, connected, isMember ? members : strangers);
    pending.put(relay, connection);
    getTimers().startSingleTimer(relay, new Expired(relay), timeout);
    enter(connection.lobbies.silent(), connection);
  }

  private void queue(Pending connection) {
    connection.lobbies.silent().remove(connection);
    enter(connection.lobbies.handshaking(), connection);
  }

  private void enter(Lobby<Pending> lobby, Pending connection) {
    lobby
        .add(connection, connection.origin())
        .ifPresent(it -> close(it, "too many connections have not authenticated"));
  }

  private void passOn() {
    if (demand > 0 && !getTimers().isTimerActive(Pause.UNTIL_ENGINE)) {
      members
          .next()
          .or(() ->
              strangers.next().filter(_ -> !usesTls || begin(Pause.STRANGERS, STRANGER_INTERVAL)))
          .ifPresent(this::passOn);
    }
  }

  private void passOn(Pending connection) {
    demand--;
    connection.isPassedOn = true;
    bind.handler().tell(connection.connected, connection.relay);
    if (usesTls) {
      lastPassedOn = Optional.of(connection);
      begin(Pause.UNTIL_ENGINE, timeout);
    } else {
      admit(connection);
    }
  }

  private void admit(Pending connection) {
    forget(connection);
    remember(connection.origin());
  }

  private void remember(InetAddress address) {
    memberAddresses.addLast(address);
    if (memberAddresses.size() > MEMBER_ADDRESSES_MAX) {
      memberAddresses.removeFirst();
    }
  }

  private void close(Pending connection, String reason) {
    forget(connection);
    getContext().stop(connection.relay);
    if (begin(Pause.WARNINGS, WARNING_INTERVAL)) {
      LOG.warn(
          "closed a connection from {} to the agent port, because {}. Others are not logged for {}"
              + " minutes.",
          connection.origin().getHostAddress(),
          reason,
          WARNING_INTERVAL.toMinutes());
    }
  }

  private void forget(Pending connection) {
    pending.remove(connection.relay);
    connection.lobbies.silent().remove(connection);
    connection.lobbies.handshaking().remove(connection);
    getTimers().cancel(connection.relay);
  }

  /** Returns false if that pause is still running. */
  private boolean begin(Pause pause, Duration length) {
    var isOver = !getTimers().isTimerActive(pause);
    if (isOver) {
      getTimers().startSingleTimer(pause, pause, length);
    }
    return isOver;
  }
}
