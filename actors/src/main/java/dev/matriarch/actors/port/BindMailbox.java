package dev.matriarch.actors.port;

import com.typesafe.config.Config;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.ProducesMessageQueue;
import org.apache.pekko.dispatch.UnboundedMailbox;
import org.apache.pekko.io.Tcp;
import scala.Option;

/**
 * The mailbox of Pekko's TCP manager, named in {@code application.conf}. Pekko's transport has
 * neither limits nor a hook for its connections, so its request to listen is diverted to the {@link
 * AgentPort}. That is the first such request: the transport binds while the actor system is
 * created.
 */
public final class BindMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
  private final Optional<AgentPort> port;
  private final AtomicBoolean diverted = new AtomicBoolean();

  public BindMailbox(ActorSystem.Settings settings, Config unused) {
    port = settings.setup().get(AgentPort.class);
  }

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    return new UnboundedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        if (envelope.message() instanceof Tcp.Bind bind
            && port.isPresent()
            && !diverted.getAndSet(true)) {
          port.get().open((ExtendedActorSystem) system.get(), bind);
        } else {
          super.enqueue(receiver, envelope);
        }
      }
    };
  }
}
