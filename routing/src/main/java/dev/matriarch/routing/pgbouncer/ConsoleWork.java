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
import dev.matriarch.protocol.pooler.ReloadRules;
import dev.matriarch.protocol.pooler.ReloadRules.Loaded;
import dev.matriarch.protocol.pooler.ReloadRules.Observed;
import dev.matriarch.protocol.pooler.ReloadRules.Schedule;
import dev.matriarch.protocol.pooler.ReloadRules.Step;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the actions of {@link PoolerRules} and {@link ReloadRules} on one PgBouncer process. For
 * one thread.
 */
final class ConsoleWork implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsoleWork.class);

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
  private final BooleanSupplier isCutOff;
  private Optional<Console> console = Optional.empty();

  /** Whether the console waits for the answer to PAUSE. It accepts nothing else meanwhile. */
  private boolean isPausing;

  /** Whether the process behind the console is yet to be inspected. It may have restarted. */
  private boolean isNewLogin;

  /** Whether idle server connections can have statements from before the isolation began. */
  private boolean hasSharedStatements;

  private Loaded shown = Loaded.NOTHING;
  private Optional<Integer> clients = Optional.empty();
  private Optional<List<Integer>> blockers = Optional.empty();
  private Schedule schedule = Schedule.NONE;
  private Duration reloadedAt = HostClock.now();

  /**
   * @param isCutOff whether this member cannot reach the primary, and no failover will change that
   */
  ConsoleWork(
      PostgresHost host,
      Path socket,
      HoldFile holdFile,
      LoginUpkeep logins,
      DatabaseList databases,
      BooleanSupplier isCutOff) {
    this.isCutOff = isCutOff;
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

  PoolerResult perform(PoolerAction.Work work) {
    try {
      return switch (work) {
        case PoolerAction.Route(var primary) -> {
          if (primary.isPresent()) {
            route(primary.get());
          } else {
            awaitPrimary();
          }
          yield new PoolerResult.Routed(shown.target());
        }
        case PoolerAction.Evict() -> evict();
        case PoolerAction.Prepare(var hold, var deadline) -> prepare(hold, deadline);
        case PoolerAction.Withdraw() -> forget();
        case PoolerAction.CountLogins() -> new PoolerResult.Logins(countLogins());
        case PoolerAction.Pause() -> pause();
        case PoolerAction.Resume() -> endPause();
      };
    } catch (IOException | RuntimeException e) {
      close();
      clients = Optional.empty();
      return new PoolerResult.Failed(
          e.getClass() == IOException.class ? "" + e.getMessage() : e.toString());
    }
  }

  private void awaitPrimary() throws IOException {
    var _ = readFile();
    shown = DatabasesFile.loaded(console());
    undoLeftover();
    watch(Optional.empty());
  }

  /**
   * Clients wait for a new primary, so that is loaded on the last observation, before any check.
   */
  private void route(Endpoint primary) throws IOException {
    var content = write(primary);
    var open = console();
    if (isNewLogin) {
      databases.retryRejected();
      shown = DatabasesFile.loaded(open);
    }
    var isUrgent = next(content) == Step.REROUTE;
    if (isUrgent) {
      content = reroute(content);
    }
    undoLeftover();
    if (!isUrgent || isNewLogin) {
      check(content);
    }
    if (!isUrgent) {
      watch(Optional.of(primary));
    }
  }

  /** Compares all that PgBouncer shows with the files. */
  private void check(DatabasesFile.Content written) throws IOException {
    var hadInclude = !isNewLogin && includesLogins();
    if (isNewLogin) {
      inspectProcess();
    }
    observeSettings();
    var content = written;
    if (includesLogins() && !hadInclude && written.logins().text().isEmpty()) {
      logins.refresh(); // until then PgBouncer has no address rules
      content = write(written.primary());
    }
    shown = DatabasesFile.loaded(console());
    var reloads =
        switch (next(content)) {
          case WAIT -> false;
          case RELOAD_IF_QUIET -> isQuiet();
          // The connections to another primary are left to the eviction that follows.
          case REROUTE, RELOAD -> true;
        };
    if (reloads) {
      hasSharedStatements |= !isIsolatedBy(content);
      content = reload(content);
      observeSettings();
      updateSchedule(content);
    }
    // Like RELOAD, it fails the logins to the server that it interrupts.
    if (hasSharedStatements && isQuiet()) {
      var _ = console().run("RECONNECT");
      hasSharedStatements = false;
    }
  }

  private void inspectProcess() throws IOException {
    var open = console();
    AuthQuery.repair(open);
    PgBouncerAdvice.of(open.settings())
        .forEach(it -> LOG.warn("PgBouncer: {}. {}", it.finding(), it.hint()));
    isNewLogin = false;
  }

  /** Restores the {@link StatementIsolation} at once, without waiting for a reload. */
  private void observeSettings() throws IOException {
    var seen = logins.observe(socket, console(), databases.options());
    if (!seen.isolation().isIn(seen.config())) {
      LOG.info(
          "setting {} in PgBouncer, so that its clients share no prepared statements",
          seen.isolation().text());
      hasSharedStatements = true;
      seen.isolation().set(console());
    }
  }

  private boolean includesLogins() {
    return logins.lastSeen(socket).filter(it -> it.file().includesLogins()).isPresent();
  }

  private boolean isIsolatedBy(DatabasesFile.Content content) {
    return logins.lastSeen(socket).map(it -> it.isIsolatedBy(content.logins())).orElse(true);
  }

  private Observed observed(DatabasesFile.Content content) {
    return logins
        .lastSeen(socket)
        .map(it ->
            new Observed(shown, it.lacks(content.logins()), DatabasesFile.isOmittedBy(it.file())))
        .orElse(new Observed(shown, false, false));
  }

  private void updateSchedule(DatabasesFile.Content content) {
    schedule = schedule.seeing(content.wanted(), observed(content), HostClock.now());
  }

  private Step next(DatabasesFile.Content content) {
    updateSchedule(content);
    return ReloadRules.next(content.wanted(), observed(content), schedule, HostClock.now());
  }

  private void undoLeftover() throws IOException {
    if (undo.isLeftOver()) {
      resume();
    }
  }

  /** Looks for what keeps clients waiting although the route is right. */
  private void watch(Optional<Endpoint> primary) throws IOException {
    if (undo.isEmpty()) {
      holds.look(console(), HostClock.now());
      if (primary.isPresent()) {
        endFutileWaits(primary.get());
      }
    }
    clients = Optional.of(console().countClients());
    probe.look(HostClock.now());
  }

  private void endFutileWaits(Endpoint primary) throws IOException {
    var config = logins.lastSeen(socket).map(LoginUpkeep.Seen::config).orElse(Map.of());
    var futile =
        isCutOff.getAsBoolean()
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
    return schedule.hasFailed(shown)
        ? Optional.of(
            "could not reload its configuration, and would not follow a failover. Correct the error"
                + " in its log, and reload it.")
        : holds.found();
  }

  /** Creates the files without which PgBouncer does not start. */
  private String readFile() throws IOException {
    var user = tools().user();
    loginFiles.create(user);
    return file.read(user);
  }

  /** It needs no console, so a PgBouncer that is down starts with this primary. */
  private DatabasesFile.Content write(Endpoint primary) throws IOException {
    var before = readFile();
    var content =
        new DatabasesFile.Content(primary, databases.replacing(before), loginFiles.written());
    var text = content.text();
    if (!text.equals(before)) {
      file.write(text, tools().user());
    }
    return content;
  }

  /** Returns what is in the file afterward: the previous entries, if PgBouncer rejects these. */
  private DatabasesFile.Content reload(DatabasesFile.Content content) throws IOException {
    var error = console().ask("RELOAD").error();
    if (schedule.attempts() == 0) {
      error.ifPresent(it -> LOG.warn("PgBouncer could not reload: {}", it));
    }
    reloadedAt = HostClock.now();
    if (!isIsolatedBy(content)) {
      logins.lastSeen(socket).orElseThrow().isolation().set(console());
    }
    shown = DatabasesFile.loaded(console());
    schedule = schedule.reloaded(ignoresNewClients(), reloadedAt);
    if (shown.rejects(content.wanted()) && databases.fallBack()) {
      var previous = write(content.primary());
      updateSchedule(previous);
      return reload(previous);
    }
    return content;
  }

  private int countLogins() throws IOException {
    return console().run("SHOW POOLS", it -> !"0".equals(it.get("sv_login"))).size();
  }

  /** Whether no login to the server has been seen for a moment. */
  private boolean isQuiet() throws IOException {
    return !Console.await(PoolerRules.QUIET, () -> countLogins() > 0);
  }

  private DatabasesFile.Content reroute(DatabasesFile.Content content) throws IOException {
    // Without a known target, the connections to an unchanged primary outlive the reload.
    hasSharedStatements |= shown.target().isEmpty() && !isIsolatedBy(content);
    if (!undo.isEmpty()) {
      return reload(content); // it is paused
    }
    try {
      evictBeforeReload(content);
      return reload(content);
    } finally {
      resume();
    }
  }

  /** No failure of it may keep PgBouncer on the previous primary. */
  private void evictBeforeReload(DatabasesFile.Content content) throws IOException {
    var evictions = evictions();
    try {
      evictions.beforeReload(content, loginFiles);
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

  /** An unfinished pause has closed all server connections but those that it waits for. */
  private PoolerResult endPause() throws IOException {
    blockers = Optional.empty();
    if (isPausing) {
      try {
        blockers =
            Optional.of(
                console().run("SHOW SERVERS", it -> "active".equals(it.get("state"))).stream()
                    .limit(PoolerReport.BLOCKERS_MAX)
                    .map(it -> Integer.valueOf(it.getOrDefault("remote_pid", "0")))
                    .toList());
      } catch (IOException | NumberFormatException e) {
        LOG.debug("could not list the connections that held up the pause", e);
        close();
      }
    }
    return resume();
  }

  /** See {@link PoolerReport#blockers}. */
  Optional<List<Integer>> blockers() {
    return blockers;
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
