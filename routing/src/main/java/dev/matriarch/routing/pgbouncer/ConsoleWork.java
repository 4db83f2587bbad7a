package dev.matriarch.routing.pgbouncer;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.pooler.PoolerState;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the actions of {@link PoolerRules} on one PgBouncer process. For one thread. */
final class ConsoleWork implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsoleWork.class);

  /**
   * Like PAUSE, RELOAD fails the logins to the server that it interrupts, so it waits this long for
   * a quiet moment.
   */
  private static final Duration POSTPONED_MAX = Duration.ofSeconds(5);

  private static final Duration REPEAT_MAX = Duration.ofMinutes(1);

  private final PostgresHost host;
  private final Path socket;
  private final PendingUndo undo;
  private final DatabasesFile file;
  private final LoginFiles loginFiles;
  private final LoginUpkeep logins;
  private final OperatorHolds holds = new OperatorHolds();
  private final DatabaseList databases;
  private final RefusedLookups refusedLookups;
  private final AcceptProbe probe;
  private Optional<Console> console = Optional.empty();

  /** Whether the console waits for the answer to PAUSE. It accepts nothing else meanwhile. */
  private boolean isPausing;

  /** The text that PgBouncer is taken to have loaded. Before 1.24 each RELOAD renews all TLS. */
  private Optional<String> loaded = Optional.empty();

  private boolean isCutOff;
  private boolean isNewLogin;
  private boolean isOutdated;
  private boolean includesLogins;
  private Map<String, String> config = Map.of();
  private StatementIsolation isolation = StatementIsolation.NONE;

  /** Whether idle server connections can have statements from before the isolation began. */
  private boolean hasSharedStatements;

  private Optional<PoolerReport.Program> program = Optional.empty();
  private Optional<Integer> clients = Optional.empty();
  private Optional<Duration> reloadBy = Optional.empty();
  private Duration reloadedAt = HostClock.now();
  private Duration repeatAfter = Duration.ZERO;
  private Optional<Endpoint> routedTo = Optional.empty();

  ConsoleWork(
      PostgresHost host,
      Path socket,
      HoldFile holdFile,
      LoginUpkeep logins,
      DatabaseList databases) {
    this.databases = databases;
    this.host = host;
    this.socket = socket;
    undo = new PendingUndo(holdFile, () -> Console.command(tools(), socket));
    file = DatabasesFile.of(host.agent());
    loginFiles = LoginFiles.of(host.agent());
    this.logins = logins;
    refusedLookups = new RefusedLookups(host);
    probe = new AcceptProbe(socket);
  }

  PoolerState initialState() {
    return undo.takeOver()
        .map(it -> PoolerState.takingOver(it.hold(), it.deadline(), HostClock.now()))
        .orElse(PoolerState.INITIAL);
  }

  /** Whether this member cannot reach the primary, and no failover will change that. */
  void noteCutOff(boolean cutOff) {
    isCutOff = cutOff;
  }

  PoolerResult perform(PoolerAction.Work work) {
    try {
      return switch (work) {
        case PoolerAction.Route(var primary) -> new PoolerResult.Routed(route(primary));
        case PoolerAction.Evict() -> evict();
        case PoolerAction.Prepare(var hold, var deadline) -> prepare(hold, deadline);
        case PoolerAction.Withdraw() -> forget();
        case PoolerAction.CountLogins() -> new PoolerResult.Logins(countLogins());
        case PoolerAction.Pause() -> pause();
        case PoolerAction.Resume() -> resume();
      };
    } catch (IOException | RuntimeException e) {
      close();
      clients = Optional.empty();
      return new PoolerResult.Failed(
          e.getClass() == IOException.class ? "" + e.getMessage() : e.toString());
    }
  }

  private Optional<Endpoint> route(Optional<Endpoint> primary) throws IOException {
    var isUnchanged = primary.equals(routedTo);
    if (isUnchanged || primary.isEmpty()) {
      load(primary, isUnchanged);
    } else {
      reroute(primary.get());
    }
    routedTo = primary;
    if (undo.isLeftOver()) {
      resume();
    }
    var open = console();
    if (primary.isPresent() && (isNewLogin || isUnchanged)) { // otherwise clients are waiting
      observeLogins(primary);
    }
    if (isNewLogin && primary.isPresent()) {
      isNewLogin = false;
      databases.retryRejected();
      AuthQuery.repair(open);
      PgBouncerAdvice.of(open.settings())
          .forEach(it -> LOG.warn("PgBouncer: {}. {}", it.finding(), it.hint()));
    }
    var found = DatabasesFile.loaded(open);
    if (found.isPartial() && loaded.filter(found::isOf).isPresent() && databases.fallBack()) {
      load(primary, false);
      found = DatabasesFile.loaded(open);
    }
    // Until the postponed reload, a newer text is not expected to be loaded.
    if (reloadBy.isEmpty() && primary.isPresent() && found.target().equals(primary)) {
      isOutdated = loaded.filter(found::isOf).isEmpty();
    }
    if (primary.isPresent() && reloadBy.isEmpty()) {
      repeatFailedReload(found, primary);
    }
    if (isUnchanged && undo.isEmpty()) {
      holds.look(open, HostClock.now());
      if (primary.isPresent()) {
        endFutileWaits(primary.get());
      }
    }
    if (isUnchanged) {
      clients = Optional.of(open.countClients());
      probe.look(HostClock.now());
    }
    return found.target();
  }

  /**
   * The cause of a failure can pass, as a lack of file descriptors does. Otherwise the intervals
   * grow, because a reload that fails halfway can still renew all server connections.
   */
  private void repeatFailedReload(DatabasesFile.Loaded found, Optional<Endpoint> primary) {
    var now = HostClock.now();
    if (found.target().isEmpty() || loaded.filter(found::isOf).isPresent()) {
      repeatAfter = Duration.ZERO;
    } else if (now.minus(reloadedAt).compareTo(repeatAfter) >= 0) {
      reloadBy = Optional.of(found.target().equals(primary) ? now.plus(POSTPONED_MAX) : now);
      repeatAfter =
          ignoresNewClients()
              ? Duration.ZERO
              : Collections.min(List.of(repeatAfter.multipliedBy(2).plusSeconds(1), REPEAT_MAX));
    }
  }

  private void endFutileWaits(Endpoint primary) throws IOException {
    var futile =
        isCutOff
            ? evictions().awaitingLogin(primary)
            : refusedLookups.find(console(), config, primary);
    if (!futile.isEmpty()) {
      try {
        var _ = evictions().kill(futile);
      } finally {
        resume();
      }
    }
  }

  /** As last seen. */
  Optional<PoolerReport.Program> program() {
    return program;
  }

  /** As last counted; empty after a failure. */
  Optional<Integer> clients() {
    return clients;
  }

  /** Whether new clients wait unanswered, although the console works. */
  boolean ignoresNewClients() {
    return probe.isOverdue();
  }

  /** What is wrong although PgBouncer may route, worded to follow its name. */
  Optional<String> trouble() {
    if (ignoresNewClients()) {
      return Optional.of(
          "does not accept new connections. If its log says \"Too many open files\", raise"
              + " LimitNOFILE with `systemctl edit pgbouncer`, and restart it.");
    }
    return isOutdated
        ? Optional.of(
            "could not reload its configuration, and would not follow a failover. Correct the error"
                + " in its log, and reload it.")
        : holds.found();
  }

  private static boolean hasLoaded(Console open, String text) throws IOException {
    var found = DatabasesFile.loaded(open);
    return !found.isPartial() && found.isOf(text);
  }

  /** It needs no console, so a PgBouncer that is down starts with this primary. */
  private String write(Optional<Endpoint> primary) throws IOException {
    var user = tools().user();
    loginFiles.create(user);
    var before = file.read(user);
    var text =
        primary.isPresent()
            ? DatabasesFile.text(primary.get(), databases.replacing(before), loginFiles.written())
            : before;
    if (!text.equals(before)) {
      file.write(text, user);
    }
    loaded = loaded.or(() -> Optional.of(before));
    return text;
  }

  private void load(Optional<Endpoint> primary, boolean canWait) throws IOException {
    reload(write(primary), primary, canWait);
  }

  private void reload(String text, Optional<Endpoint> primary, boolean canWait) throws IOException {
    var open = console();
    var isKnown = loaded.equals(Optional.of(text));
    if (!isKnown
        || reloadBy.isPresent()
        || (isNewLogin && primary.isPresent() && !hasLoaded(open, text))) {
      var deadline = reloadBy.orElse(HostClock.now().plus(POSTPONED_MAX));
      if (canWait && HostClock.now().compareTo(deadline) < 0 && !isQuiet()) {
        reloadBy = Optional.of(deadline);
        return;
      }
      reloadBy = Optional.empty();
      var error = open.ask("RELOAD").error();
      if (!isKnown || isNewLogin) {
        error.ifPresent(it -> LOG.warn("PgBouncer could not reload: {}", it));
      }
      reloadedAt = HostClock.now();
      loaded = Optional.of(text);
      if (!isolation.isIn(includesLogins ? loginFiles.written().values() : Map.of())) {
        isolation.set(open);
        hasSharedStatements |= canWait; // another primary has only new connections
      }
    }
  }

  /**
   * A PgBouncer that has started, or whose file has gained the include, may lack the login
   * settings. Without the include, each reload also ends the {@link StatementIsolation}.
   */
  private void observeLogins(Optional<Endpoint> primary) throws IOException {
    var seen = logins.observe(socket, console(), databases.options());
    var isNew = isNewLogin || !includesLogins;
    includesLogins = seen.file().includesLogins();
    isolation = seen.isolation();
    config = seen.config();
    program =
        Optional.of(
            new PoolerReport.Program(
                console().version(), StatementIsolation.keepsStatements(seen.config())));
    if (!isolation.isIn(seen.config())) {
      LOG.info(
          "setting {} in PgBouncer, so that its clients share no prepared statements",
          isolation.text());
      isolation.set(console());
      hasSharedStatements = true;
    }
    if (isNew && includesLogins) {
      if (loginFiles.written().text().isEmpty()) {
        logins.refresh();
      }
      if (!loginFiles.written().notLoaded(seen.config()).isEmpty()) {
        loaded = Optional.of("");
        load(primary, true);
        var _ = logins.observe(socket, console(), databases.options());
      }
    }
    // Like RELOAD, it fails the logins to the server that it interrupts.
    if (hasSharedStatements && isQuiet()) {
      var _ = console().run("RECONNECT");
      hasSharedStatements = false;
    }
  }

  private int countLogins() throws IOException {
    return console().run("SHOW POOLS", it -> !"0".equals(it.get("sv_login"))).size();
  }

  /** Whether no login to the server has been seen for a moment. */
  private boolean isQuiet() throws IOException {
    return !Console.await(PoolerRules.QUIET, () -> countLogins() > 0);
  }

  private void reroute(Endpoint primary) throws IOException {
    var text = write(Optional.of(primary));
    var isHeld = !undo.isEmpty();
    try {
      if (!isHeld) {
        evictBeforeReload(primary, text);
      }
      reload(text, Optional.of(primary), false);
    } finally {
      if (!isHeld) {
        resume();
      }
    }
  }

  /** No failure of it may keep PgBouncer on the previous primary. */
  private void evictBeforeReload(Endpoint primary, String text) throws IOException {
    var evictions = evictions();
    try {
      evictions.beforeReload(primary, text, loginFiles);
    } catch (IOException e) {
      LOG.warn("could not close PgBouncer's connections before the reload: {}", e.getMessage());
      close();
    }
  }

  private PoolerResult evict() throws IOException {
    evictions().afterReload(reloadedAt);
    return resume();
  }

  private ClientEvictions evictions() throws IOException {
    return new ClientEvictions(console(), undo);
  }

  private PoolerResult prepare(long hold, Duration deadline) throws IOException {
    // Always rejected; the message shows a pause. Version 1.18 has no SHOW STATE.
    if (console().ask("PAUSE pgbouncer").failedWith(OperatorHolds.PAUSED_ALREADY)) {
      return new PoolerResult.PausedByOperator();
    }
    var commands = List.of("RESUME", PendingUndo.restoring(console(), LoginFiles.POOL_SIZE));
    undo.record(new HoldFile.Content(hold, deadline, commands));
    return new PoolerResult.Done();
  }

  /**
   * No login may begin between the last count and PAUSE (see {@link PoolerRules#QUIET}). With the
   * smallest size, a pool that has a connection begins none.
   */
  private PoolerResult pause() throws IOException {
    if (!isPausing) {
      var _ = console().run("SET %s = 1".formatted(LoginFiles.POOL_SIZE));
      if (countLogins() > 0) {
        LockSupport.parkNanos(PoolerRules.COUNT_EVERY.toNanos());
        return new PoolerResult.Pending();
      }
      console().send("PAUSE");
      isPausing = true;
    }
    var reply = console.orElseThrow().reply(PoolerRules.COUNT_EVERY);
    if (reply.isEmpty()) {
      return new PoolerResult.Pending();
    }
    isPausing = false;
    if (reply.get().failedWith(OperatorHolds.PAUSED_ALREADY)) {
      undo.omit("RESUME");
      resume();
      return new PoolerResult.PausedByOperator();
    }
    return reply
        .get()
        .error()
        .<PoolerResult>map(PoolerResult.Failed::new)
        .orElseGet(PoolerResult.Done::new);
  }

  private PoolerResult resume() throws IOException {
    if (!undo.isEmpty()) {
      undo.run(console());
    }
    return forget();
  }

  private PoolerResult forget() throws IOException {
    undo.forget();
    return new PoolerResult.Done();
  }

  private Console console() throws IOException {
    if (isPausing) {
      close();
    }
    if (console.isEmpty()) {
      console = Optional.of(new Console(Console.command(tools(), socket)));
      isNewLogin = true;
    }
    return console.get();
  }

  private Tools tools() throws IOException {
    return switch (host.resources().tools().find()) {
      case PostgresInstallation.Search.Found(var tools) -> tools;
      case PostgresInstallation.Search.Missing(var reason) -> throw new IOException(reason);
    };
  }

  @Override
  public void close() {
    probe.close();
    console.ifPresent(Console::close);
    console = Optional.empty();
    isPausing = false;
  }
}
