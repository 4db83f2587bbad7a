package dev.matriarch.app.tls;

import dev.matriarch.config.settings.ClusterSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * Mutual TLS between the agents. Files that were renewed count for every connection from then on;
 * as long as they cannot be used, those before them do. One object serves all lives of an agent.
 */
public final class AgentTls implements SSLEngineProvider {
  private static final Logger LOG = LoggerFactory.getLogger(AgentTls.class);
  private static final Duration LOOK_EVERY = Duration.ofMinutes(1);

  /** Earlier versions speak no other. */
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final ClusterSettings.Tls files;
  private final ReentrantLock looking = new ReentrantLock();
  private volatile InForce inForce;
  private Optional<String> warning;

  private record InForce(Credentials credentials, SSLContext context) {}

  public AgentTls(ClusterSettings.Tls files, Credentials credentials) {
    this.files = files;
    inForce = new InForce(credentials, credentials.context());
    warning = credentials.warning();
  }

  /** What new connections use. */
  public Credentials credentials() {
    return inForce.credentials();
  }

  /** For one actor system; while it lives the files are looked at. */
  public SSLEngineProviderSetup setup() {
    return SSLEngineProviderSetup.create(system -> {
      var _ =
          system
              .scheduler()
              .scheduleWithFixedDelay(
                  LOOK_EVERY,
                  LOOK_EVERY,
                  () -> Thread.ofVirtual().name("tls-files").start(this::look),
                  system.dispatcher());
      return this;
    });
  }

  /** Takes new files. A disk may hang: not on a thread that others need. */
  public void look() {
    if (!looking.tryLock()) {
      return;
    }
    try {
      var before = warning;
      warning =
          switch (Credentials.read(files)) {
            case Credentials.Usable(var found) -> {
              if (!found.equals(inForce.credentials())) {
                inForce = new InForce(found, found.context());
                LOG.info("loaded the new cluster.tls files: {}", found);
              }
              yield found.warning();
            }
            case Credentials.Unusable(var problems) ->
                Optional.of(
                    problems.stream()
                        .map(Object::toString)
                        .collect(
                            Collectors.joining(
                                " ",
                                "could not load the new cluster.tls files, so the previous ones"
                                    + " remain in use: ",
                                "")));
          };
      if (!warning.equals(before)) {
        warning.ifPresent(it -> LOG.warn("{}", it));
      }
    } finally {
      looking.unlock();
    }
  }

  @Override
  public SSLEngine createServerSSLEngine(String host, int port) {
    var engine = engine(host, port);
    engine.setUseClientMode(false);
    engine.setNeedClientAuth(true);
    return engine;
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    var engine = engine(host, port);
    engine.setUseClientMode(true);
    return engine;
  }

  private SSLEngine engine(String host, int port) {
    var engine = inForce.context().createSSLEngine(host, port);
    engine.setEnabledProtocols(PROTOCOLS);
    return engine;
  }

  /** {@link MemberTrust} has looked already. */
  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return Option.empty();
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return Option.empty();
  }
}
