package dev.matriarch.app.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.postgres.os.BackgroundTask;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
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

  private static final String[] PROTOCOLS = {"TLSv1.3"};

  private final Supplier<ClusterSettings.Tls> files;
  private final CertificateStore store;
  private final ReentrantLock reloading = new ReentrantLock();
  private volatile InForce inForce;
  private volatile Consumer<Credentials> follower = _ -> {};

  @GuardedBy("reloading")
  private Credentials installed;

  private volatile Optional<String> warning;

  private record InForce(Credentials credentials, SSLContext context) {}

  public AgentTls(
      Supplier<ClusterSettings.Tls> files, Credentials installed, CertificateStore store) {
    this.files = files;
    this.installed = installed;
    this.store = store;
    var credentials = installed.renewed(store.get());
    inForce = new InForce(credentials, credentials.context(this::isRevoked));
    warning = credentials.warning();
  }

  /** What the last check of the files has found. */
  public Optional<String> warning() {
    return warning;
  }

  public CertificateStore store() {
    return store;
  }

  /** Does not block. */
  public boolean isRevoked(X509Certificate certificate) {
    return store.get().revokes(Certificates.facts(certificate));
  }

  /**
   * From now on applies delivered certificates. Passes on the credentials at once, and after each
   * reload.
   */
  public void follow(Consumer<Credentials> user) {
    user.accept(credentials());
    follower = user;
    store.onChange(this::reload);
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
                  POLL_INTERVAL, POLL_INTERVAL, this::poll, system.dispatcher());
      return this;
    });
  }

  private void poll() {
    if (!reloading.isLocked()) {
      BackgroundTask.start("tls-files", this::reload);
    }
  }

  /** Returns why the files were not taken. */
  @GuardedBy("reloading")
  private Optional<String> readFiles() {
    return switch (Credentials.read(files.get())) {
      case Credentials.Usable(var found)
          when !found.equals(installed) && isRevoked(found.chain().getFirst()) ->
          Optional.of("the certificate is revoked. Install a new key and certificate.");
      case Credentials.Usable(var found) -> {
        installed = found;
        yield Optional.empty();
      }
      case Credentials.Unusable(var problems) ->
          Optional.of(problems.stream().map(Object::toString).collect(Collectors.joining(" ")));
    };
  }

  /** Reloads changed files. It can block on a hung disk, so do not call it on a shared thread. */
  public void reload() {
    reloading.lock();
    try {
      var problem =
          readFiles()
              .map(
                  "could not load the new cluster.tls files, so the previous ones remain in use: "
                      ::concat);
      var found = installed.renewed(store.get());
      if (!found.equals(credentials())) {
        inForce = new InForce(found, found.context(this::isRevoked));
        LOG.info(
            "loaded the {}: {}",
            found.equals(installed) ? "new cluster.tls files" : "renewed certificate",
            found);
      }
      var before = warning;
      warning = problem.or(found::warning);
      if (!warning.equals(before)) {
        warning.ifPresent(it -> LOG.warn("{}", it));
      }
      follower.accept(found);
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
    return new RevocableEngine(engine, store::get);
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
