package dev.matriarch.actors.port;

import dev.matriarch.postgres.os.BackgroundTask;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.io.Tcp;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import scala.Option;

/** Part of the setup of one actor system: puts a {@link Gate} in front of Pekko's transport. */
public final class AgentPort extends Setup {
  /** The transport's own thread, so that a heartbeat wakes no other. */
  static final String DISPATCHER = "pekko.actor.internal-dispatcher";

  private final List<String> memberHosts;
  private final Duration timeout;
  private final CompletableFuture<ActorRef> gate = new CompletableFuture<>();

  /**
   * Creates the setup.
   *
   * @param memberHosts names or addresses, whose connections no other host can displace
   * @param timeout how long a connection may take to authenticate
   */
  public AgentPort(List<String> memberHosts, Duration timeout) {
    this.memberHosts = memberHosts;
    this.timeout = timeout;
  }

  /** The same TLS, which also reports its handshakes to the gate. */
  public SSLEngineProviderSetup observing(SSLEngineProviderSetup tls) {
    return SSLEngineProviderSetup.create(
        system -> new Observed(tls.sslEngineProvider().apply(system), gate));
  }

  void open(ExtendedActorSystem system, Tcp.Bind bind) {
    var usesTls = system.settings().setup().get(SSLEngineProviderSetup.class).isPresent();
    var props = Props.create(Gate.class, () -> new Gate(bind, usesTls, timeout));
    gate.complete(system.systemActorOf(props.withDispatcher(DISPATCHER), "agent-port"));
    BackgroundTask.start("member-hosts", () -> memberHosts.forEach(this::introduce));
  }

  private void introduce(String host) {
    try {
      for (var address : InetAddress.getAllByName(host)) {
        gate.join().tell(new Gate.MemberAddress(address), ActorRef.noSender());
      }
    } catch (UnknownHostException _) {
      // The gate learns the address when the member authenticates.
    }
  }

  private record Observed(SSLEngineProvider tls, CompletableFuture<ActorRef> gate)
      implements SSLEngineProvider {
    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
      var engine = tls.createServerSSLEngine(host, port);
      gate.join().tell(new Gate.HandshakeBegun(engine), ActorRef.noSender());
      return engine;
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
      var refusal = tls.verifyServerSession(host, session);
      if (refusal.isEmpty()) {
        gate.join().tell(new Gate.HandshakeDone(session), ActorRef.noSender());
      }
      return refusal;
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
      return tls.createClientSSLEngine(host, port);
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
      return tls.verifyClientSession(host, session);
    }
  }
}
