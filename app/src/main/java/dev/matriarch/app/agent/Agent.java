package dev.matriarch.app.agent;

import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.Node;
import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.actors.etcd.LeadershipSource;
import dev.matriarch.actors.event.EventRecorder;
import dev.matriarch.app.agent.log.JournalEncoder;
import dev.matriarch.app.agent.log.Logging;
import dev.matriarch.app.callback.Callbacks;
import dev.matriarch.app.client.AddressFile;
import dev.matriarch.app.client.BackgroundResolver;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.configuration.TakeoverCheck;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.CertificateRequests;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.app.tls.OwnCertificate;
import dev.matriarch.app.version.BuildVersion;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.takeover.Takeover;
import dev.matriarch.http.RestServer;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.conf.HostAddress;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.process.CpuReserve;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.ProgressQuery;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.server.Progress;
import java.net.BindException;
import java.net.URI;
import java.nio.file.Path;
import java.security.CodeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent process. It reads the configuration, and runs the actor system and the REST API until
 * shutdown.
 */
public final class Agent {
  private static final Logger LOG = LoggerFactory.getLogger(Agent.class);
  private static final String SYSTEM = "matriarch";

  /**
   * A last resort: the actors reply much earlier, even if only to say that the outcome is unknown.
   */
  private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final MemberFile file;
  private final Optional<AgentTls> tls;
  private final Latest<Optional<NodeView>> view = new Latest<>(Optional.empty());
  private final Latest<Node.Ending> ending = new Latest<>(Node.Ending.STOPPED);
  private final Latest<Optional<ActorSystem<Node.Command>>> running =
      new Latest<>(Optional.empty());
  private final Latest<Boolean> stopping = new Latest<>(false);
  private final FailsafeEndpoint failsafe = new FailsafeEndpoint();
  private final Problems problems = new Problems();

  private final Callbacks callbacks;
  private final EventRecorder events;
  private final Reloader reloader;
  private final RestSecurity restSecurity;
  private final ProcessUpkeep upkeep;
  private final AgentRestart restart;
  private final Instant started = Instant.now();

  private final Supplier<CompletionStage<Optional<Progress>>> progress;

  /** From {@code bootstrap.dcs}; used until the cluster's dynamic configuration is known. */
  private final DynamicSettings bootstrapSettings;

  private Agent(MemberFile file, Optional<AgentTls> tls, Optional<Launcher> launcher) {
    this.file = file;
    var settings = file.get();
    this.tls = tls;
    restSecurity = new RestSecurity(file, tls, view::get);
    upkeep = new ProcessUpkeep(file, tls, restSecurity, problems);
    events = new EventRecorder(file);
    callbacks = new Callbacks(file, view::get, problems);
    reloader = new Reloader(file, tls, this::awaitFirstObservation, this::applyReloaded);
    restart =
        new AgentRestart(
            launcher,
            settings.cluster().dataDir(),
            view::get,
            this::ask,
            this::isIdle,
            this::fileSwitchesTls);
    bootstrapSettings = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();
    var query =
        settings
            .postgresql()
            .map(_ ->
                new ProgressQuery(() -> PgConnection.local(file.get().postgresql().orElseThrow())));
    progress =
        () ->
            query
                .map(ProgressQuery::ask)
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
  }

  /**
   * Runs the agent in the foreground.
   *
   * @return the exit status of the process: 0 after an orderly stop, 1 when it could not run
   */
  public static int run(Optional<Path> file) {
    try {
      // The library keeps the result. Meanwhile, this thread reads the certificates.
      BackgroundTask.start("pekko-settings", ConfigFactory::load);
      return run(ConfigurationSource.of(file), Launcher.of(file));
    } catch (RuntimeException e) {
      LOG.error("could not start the agent", e);
      return 1;
    } finally {
      Logging.flush();
    }
  }

  private static int run(ConfigurationSource source, Optional<Launcher> launcher) {
    Launcher.reapInheritedChildren();
    return switch (AgentFile.read(source)) {
      case AgentFile.Refused(var problems, var warnings) -> {
        var toJournal = JournalEncoder.isStandardErrorTheJournal();
        var error = toJournal ? "<3>" : "";
        warnings.forEach(it -> System.err.println((toJournal ? "<4>" : "") + "warning: " + it));
        problems.forEach(it -> System.err.println(error + it.format()));
        System.err.println(error + "Error: %s has %d problems".formatted(source, problems.size()));
        yield 1;
      }
      case AgentFile.Usable(var settings, var tls, var rest, var warnings) -> {
        Logging.apply(settings.log());
        // If PostgreSQL is running, its lease may be about to expire. Otherwise startup is not
        // urgent, and runs at normal priority.
        if (settings.postgresql().flatMap(it -> RunningPostmaster.find(it.dataDir())).isPresent()) {
          raisePriority(settings.postgresql().map(it -> it.dataDir()));
        }
        warnings.forEach(it -> LOG.warn("{}: {}", source, it));
        settings.postgresql().ifPresent(it -> it.withoutPassword().forEach(LOG::warn));
        var missingFiles = MemberMarker.of(settings).flatMap(MemberMarker::obstacle);
        if (missingFiles.isPresent()) {
          yield cannotStart(missingFiles.get());
        }
        var exit = EtcdExitStatus.of(settings);
        exit.warning().ifPresent(it -> LOG.warn("{}: {}", source, it));
        var obstacle =
            settings
                .store()
                .filter(_ -> !exit.hasLeft())
                .flatMap(it -> EtcdLease.obstacle(it, settings));
        if (obstacle.isPresent()) {
          yield cannotStart(obstacle.get());
        }
        yield switch (AgentFile.takeover(settings)) {
          case Takeover.Begin(var inForce, var notes) -> {
            var dropped = TakeoverCheck.obstacle(inForce, warnings);
            if (dropped.isPresent()) {
              yield cannotStart(dropped.get());
            }
            // With etcd, these settings apply only if etcd has lost the dynamic configuration.
            notes.stream().filter(_ -> settings.store().isEmpty()).forEach(LOG::warn);
            yield new Agent(new MemberFile(source, inForce, rest), tls, launcher).runUntilStopped();
          }
          case Takeover.Unreadable(var reason) -> cannotStart(reason);
          case Takeover.Unusable(var reason) -> cannotStart(reason);
        };
      }
    };
  }

  private static int cannotStart(String reason) {
    LOG.error("could not start the agent: {}", reason);
    return 1;
  }

  /**
   * Runs the actor system, recreates it whenever it asks for that, and returns the exit status. A
   * signal that arrives while no actor system is running stops the next one.
   */
  private int runUntilStopped() {
    Signals.onStop(this::shutDown);
    Signals.onHangUp(reloader::request);
    var settings = file.get();
    LOG.info(
        "starting matriarch {} as member {} of cluster {}",
        BuildVersion.current(),
        settings.name(),
        settings.scope());
    try {
      // Java starts the thread for the timeouts of all futures at the first one.
      var _ = new CompletableFuture<>().orTimeout(1, TimeUnit.MILLISECONDS);
      BackgroundResolver.saveTo(new AddressFile(settings.cluster().dataDir()));
      // Commands need this name, which the agent itself never looks up.
      BackgroundTask.start(
          "dns",
          () -> {
            var _ = HostAddress.all(settings.restApi().connectAddress().host());
          });
      BackgroundTask.start("java-files", JavaFiles::load);
      BackgroundTask.start("heap", new HeapTarget()::maintain);

      tls.ifPresent(it -> OwnCertificate.maintain(it, settings, problems, this::reloadPostgres));
      upkeep.start();
      callbacks.start();
      boolean hasRun;
      do {
        hasRun = runActorSystem();
      } while (hasRun && ending.get() == Node.Ending.RENEWED);
      callbacks.close();
      return hasRun ? 0 : 1;
    } catch (InterruptedException | RuntimeException | Error e) {
      LOG.error("the agent has failed; it exits without stopping PostgreSQL", e);
      return 1;
    }
  }

  /** Runs one actor system until it terminates. Returns false if it failed. */
  private boolean runActorSystem() throws InterruptedException {
    ending.set(Node.Ending.FAILED);
    file.refreshEtcdExit();
    var store =
        file.get()
            .store()
            .<LeadershipSource>map(it -> new EtcdLease(it, failsafe, file, restSecurity));
    var parts =
        new Node.Parts(
            file,
            file.rotations(),
            tls.map(AgentTls::store),
            guardian(),
            BuildVersion.current(),
            view,
            ending,
            store,
            events,
            problems);
    ActorSystem<Node.Command> system;
    try {
      system = ActorSystem.create(Node.create(parts), SYSTEM, PekkoSetup.of(file, tls));
    } catch (Exception e) {
      // Pekko throws checked exceptions without declaring them.
      LOG.error("could not start the agent: {}", PekkoSetup.explain(e, file.get().cluster()));
      return false;
    }
    running.set(Optional.of(system));
    if (stopping.get()) {
      system.tell(new Node.Shutdown());
    }
    var liveness =
        new Liveness(
            () -> this.<Boolean>ask(Node.IsIdle::new, ANSWER_TIMEOUT),
            Liveness.EVERY,
            () -> Liveness.limitFor(dynamic().ttl()),
            () -> ending.get() == Node.Ending.STOPPED);
    try (var _ = RestServer.start(system, restSecurity::port, sources())) {
      BackgroundTask.start("ready", this::notifyReady);
      liveness.awaitTermination(system);
      return ending.get() != Node.Ending.FAILED;
    } catch (BindException e) {
      LOG.error("{}", e.getMessage());
      system.terminate();
      liveness.awaitTermination(system);
      return false;
    } finally {
      running.set(Optional.empty());
    }
  }

  private static void raisePriority(Optional<Path> dataDir) {
    Priority.raise(() -> dataDir.ifPresent(CpuReserve::maintain));
  }

  /** Reports readiness to systemd after the first observation of PostgreSQL, whatever its state. */
  private void notifyReady() {
    awaitFirstObservation();
    try {
      raisePriority(file.get().postgresql().map(it -> it.dataDir()));
    } finally {
      ServiceNotice.notifySystemd(ServiceNotice.READY);
      MemberMarker.of(file.get()).ifPresent(MemberMarker::write);
      restart.resumeAfterStart();
    }
  }

  private void awaitFirstObservation() {
    while (view.get().isEmpty()) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private void reloadPostgres() {
    if (file.get().postgresql().flatMap(it -> RunningPostmaster.find(it.dataDir())).isPresent()) {
      BackgroundTask.start(
          "reload",
          () -> {
            awaitFirstObservation();
            running.get().ifPresent(system -> system.tell(new Node.Reloaded()));
          });
    }
  }

  private void applyReloaded() {
    running.get().ifPresent(system -> system.tell(new Node.Reloaded()));
    callbacks.reloaded();
  }

  private AgentAccess sources() {
    var settings = file.get();
    return new AgentAccess(
        new Identity(
            BuildVersion.current(), settings.scope(), settings.name(), Optional.of(started)),
        view::get,
        HostClock::now,
        progress,
        this::dynamic,
        this::ask,
        reloader::request,
        restart::request,
        settings.store().map(_ -> failsafe),
        this::certificates,
        new AgentDoctor(file, tls, view::get, this::dynamic, guardian())::request,
        request -> ask(replyTo -> new Node.Rotate(request, replyTo), ANSWER_TIMEOUT),
        new CertificateRequests(tls, file, view::get)::answer,
        events.log());
  }

  private Map<String, Instant> certificates() {
    return upkeep.expiries().stream().collect(Collectors.toMap(Expiry::key, Expiry::at));
  }

  private CompletionStage<OperatorAnswer> ask(OperatorRequest request) {
    return ask(replyTo -> new Node.Ask(request, replyTo), ANSWER_TIMEOUT);
  }

  private <T> CompletionStage<T> ask(
      Function<ActorRef<T>, Node.Command> message, Duration timeout) {
    return running
        .get()
        .map(system -> AskPattern.ask(system, message::apply, timeout, system.scheduler()))
        .orElseGet(() ->
            CompletableFuture.failedStage(
                new IllegalStateException("the agent is starting or stopping")));
  }

  private boolean fileSwitchesTls() {
    return AgentFile.read(file.source()) instanceof AgentFile.Usable next
        && next.tls().isPresent() != tls.isPresent();
  }

  private boolean isIdle() {
    var idle = this.<Boolean>ask(Node.IsIdle::new, IDLE_TIMEOUT).exceptionally(_ -> false);
    return idle.toCompletableFuture().join() && !stopping.get();
  }

  /** The actor system stops PostgreSQL, and then terminates. */
  private void shutDown() {
    stopping.set(true);
    running.get().ifPresent(system -> system.tell(new Node.Shutdown()));
  }

  private DynamicSettings dynamic() {
    return view.get().map(NodeView::settings).orElse(bootstrapSettings);
  }

  /**
   * The path of the guardian script. The launcher passes the installation directory, because
   * classes from an AOT cache that was built elsewhere do not know the location of their jar.
   */
  private static Path guardian() {
    var configured = Optional.ofNullable(System.getProperty("matriarch.home")).map(Path::of);
    var jar =
        Optional.ofNullable(Agent.class.getProtectionDomain().getCodeSource())
            .map(CodeSource::getLocation)
            .map(it -> Path.of(URI.create(it.toString())));
    var home = configured.or(() -> jar.map(it -> it.resolve("../..").normalize()));
    return home.orElse(Path.of("")).resolve("libexec").resolve("guardian");
  }
}
