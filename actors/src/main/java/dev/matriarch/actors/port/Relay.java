package dev.matriarch.actors.port;

import java.util.Optional;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Terminated;
import org.apache.pekko.io.Tcp;
import org.apache.pekko.io.TcpMessage;

/**
 * Stands for one incoming connection toward Pekko's transport, and holds its first bytes until the
 * transport reads. Stopping this actor resets the connection.
 */
final class Relay extends AbstractActor {
  /** To the parent: the peer has sent something. */
  record FirstBytes() {}

  private final ActorRef socket;
  private Optional<Tcp.Received> held = Optional.empty();

  Relay(ActorRef socket) {
    this.socket = socket;
  }

  @Override
  public void preStart() {
    getContext().watch(socket);
    socket.tell(TcpMessage.register(getSelf(), true, false), getSelf());
    socket.tell(TcpMessage.resumeReading(), getSelf());
  }

  @Override
  public void postStop() {
    socket.tell(TcpMessage.abort(), ActorRef.noSender());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(Tcp.Received.class, this::hold)
        .match(Tcp.Register.class, it -> getContext().become(relaying(it.handler())))
        .matchAny(_ -> getContext().stop(getSelf()))
        .build();
  }

  private void hold(Tcp.Received first) {
    held = Optional.of(first);
    getContext().getParent().tell(new FirstBytes(), getSelf());
  }

  private Receive relaying(ActorRef transport) {
    getContext().watch(transport);
    return receiveBuilder()
        .matchEquals(
            TcpMessage.resumeReading(),
            _ -> held.isPresent(),
            _ -> {
              transport.tell(held.orElseThrow(), getSelf());
              held = Optional.empty();
            })
        .match(Tcp.Command.class, it -> socket.tell(it, getSelf()))
        .match(Tcp.Event.class, it -> transport.tell(it, getSelf()))
        .match(Terminated.class, _ -> getContext().stop(getSelf()))
        .build();
  }
}
