package dev.matriarch.app.tls;

import dev.matriarch.config.settings.ClusterSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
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
 * Mutual TLS between the agents. Renewed certificate files apply to new connections; if they are
 * invalid, the previous ones stay in use. One instance outlives restarts of the actor system.
 */
public final class AgentTls implements SSLEngineProvider {
  private static final Logger LOG = LoggerFactory.getLogger(AgentTls.class);
  private static final Duration POLL_INTERVAL = Duration.ofMinutes(1);

  /** The only protocol that older agents support. */
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final Supplier<ClusterSettings.Tls> files;
  private final ReentrantLock reloading = new ReentrantLock();
  private volatile InForce inForce;
  private Optional<String> warning;

  private record InForce(Credentials credentials, SSLContext context) {}

  public AgentTls(Supplier<ClusterSettings.Tls> files, Credentials credentials) {
    this.files = files;
    inForce = new InForce(credentials, credentials.context());
    warning = credentials.warning();
  }

  /** What new connections use. */
  public Credentials credentials() {
    return inForce.credentials();
  }

  /** The setup for one actor system, which checks the files for changes every minute. */
  public SSLEngineProviderSetup setup() {
    return SSLEngineProviderSetup.create(system -> {
      var _ =
          system
              .scheduler()
              .scheduleWithFixedDelay(
                  POLL_INTERVAL,
                  POLL_INTERVAL,
                  () -> Thread.ofVirtual().name("tls-files").start(this::reload),
                  system.dispatcher());
      return this;
    });
  }

  /** Reloads changed files. It can block on a hung disk, so do not call it on a shared thread. */
  public void reload() {
    if (!reloading.tryLock()) {
      return;
    }
    try {
      var before = warning;
      warning =
          switch (Credentials.read(files.get())) {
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
      reloading.unlock();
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

  /** Accepts the session, because {@link MemberTrust} has already verified the certificate. */
  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return Option.empty();
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return Option.empty();
  }
}
