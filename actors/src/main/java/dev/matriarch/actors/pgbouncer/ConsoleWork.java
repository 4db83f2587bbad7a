package dev.matriarch.actors.pgbouncer;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.pooler.PoolerState;
import dev.matriarch.protocol.status.PoolerReport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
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

  private final PostgresHost host;
  private final Path socket;
  private final HoldFile holdFile;
  private final DatabasesFile file;
  private final LoginFiles loginFiles;
  private final LoginUpkeep logins;
  private final OperatorHolds holds = new OperatorHolds();
  private final DatabaseList databases;
  private Optional<Console> console = Optional.empty();

  /** Whether the console waits for the answer to PAUSE. It accepts nothing else meanwhile. */
  private boolean isPausing;

  /** The text that PgBouncer is taken to have loaded. Before 1.24 each RELOAD renews all TLS. */
  private Optional<String> loaded = Optional.empty();

  private boolean isNewLogin;
  private boolean isOutdated;
  private boolean includesLogins;
  private StatementIsolation isolation = StatementIsolation.NONE;

  /** Whether idle server connections can have statements from before the isolation began. */
  private boolean hasSharedStatements;

  private Optional<PoolerReport.Program> program = Optional.empty();
  private Optional<Integer> clients = Optional.empty();
  private Optional<Duration> reloadBy = Optional.empty();
  private Optional<Endpoint> routedTo = Optional.empty();

  /** Also in the hold file, but the script may have removed that before a late PAUSE. */
  private List<String> resumeCommands = List.of();

  ConsoleWork(
      PostgresHost host,
      Path socket,
      HoldFile holdFile,
      LoginUpkeep logins,
      DatabaseList databases) {
    this.databases = databases;
    this.host = host;
    this.socket = socket;
    this.holdFile = holdFile;
    file = DatabasesFile.of(host.agent());
    loginFiles = LoginFiles.of(host.agent());
    this.logins = logins;
  }

  PoolerState initialState() {
    var found = holdFile.read();
    resumeCommands = found.map(HoldFile.Content::commands).orElse(List.of());
    return found
        .map(it -> PoolerState.takingOver(it.hold(), it.deadline(), HostClock.now()))
        .orElse(PoolerState.INITIAL);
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
    load(primary, isUnchanged);
    routedTo = primary;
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
    if (isUnchanged && resumeCommands.isEmpty()) {
      holds.look(open, HostClock.now());
    }
    if (isUnchanged) {
      clients = Optional.of(open.countClients());
    }
    return found.target();
  }

  /** As last seen. */
  Optional<PoolerReport.Program> program() {
    return program;
  }

  /** As last counted; empty after a failure. */
  Optional<Integer> clients() {
    return clients;
  }

  /** What is wrong although PgBouncer may route, worded to follow its name. */
  Optional<String> trouble() {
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

  private void load(Optional<Endpoint> primary, boolean canWait) throws IOException {
    var user = tools().user();
    loginFiles.create(user);
    var written = loginFiles.written();
    var before = file.read(user);
    var text =
        primary.isPresent()
            ? DatabasesFile.text(primary.get(), databases.replacing(before), written)
            : before;
    if (!text.equals(before)) {
      file.write(text, user);
    }
    loaded = loaded.or(() -> Optional.of(before));
    var open = console();
    var isKnown = loaded.equals(Optional.of(text));
    if (!isKnown
        || reloadBy.isPresent()
        || (isNewLogin && primary.isPresent() && !hasLoaded(open, text))) {
      var deadline = reloadBy.orElse(HostClock.now().plus(POSTPONED_MAX));
      if (canWait
          && HostClock.now().compareTo(deadline) < 0
          && Console.await(PoolerRules.QUIET, () -> countLogins() > 0)) {
        reloadBy = Optional.of(deadline);
        return;
      }
      reloadBy = Optional.empty();
      open.ask("RELOAD").error().ifPresent(it -> LOG.warn("PgBouncer could not reload: {}", it));
      loaded = Optional.of(text);
      if (!isolation.isIn(includesLogins ? written.values() : Map.of())) {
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
    if (hasSharedStatements && countLogins() == 0) {
      var _ = console().run("RECONNECT");
      hasSharedStatements = false;
    }
  }

  private int countLogins() throws IOException {
    return console().run("SHOW POOLS", it -> !"0".equals(it.get("sv_login"))).size();
  }

  private static Optional<Endpoint> target(Console open) throws IOException {
    return DatabasesFile.loadedTarget(open);
  }

  /** Connections to a dead host would fill the pool until TCP gives up. */
  private PoolerResult evict() throws IOException {
    var open = console();
    var stale = staleServers(open);
    if (stale.isEmpty()) {
      return new PoolerResult.Done();
    }
    LOG.info("closing {} connections of PgBouncer to the previous primary", stale.size());
    if (!stale.getFirst().containsKey("id")) {
      return killDatabases(stale.stream().map(it -> it.getOrDefault("database", "")).toList());
    }
    var links = stale.stream().map(it -> it.get("link")).collect(Collectors.toSet());
    for (var client : open.run("SHOW CLIENTS", it -> links.contains(it.get("ptr")))) {
      var _ = open.ask("KILL_CLIENT " + Long.parseLong(client.getOrDefault("id", "")));
    }
    return new PoolerResult.Done();
  }

  /**
   * The connections in use that should lead to the primary, but do not. RECONNECT and RELOAD set
   * {@code close_needed} on others too.
   */
  private static List<Map<String, String>> staleServers(Console open) throws IOException {
    var marked =
        open.run(
            "SHOW SERVERS",
            it -> "1".equals(it.get("close_needed")) && !it.getOrDefault("link", "").isEmpty());
    var primary = target(open);
    if (marked.isEmpty() || primary.isEmpty()) {
      return List.of();
    }
    var used = marked.stream().map(it -> it.get("database")).collect(Collectors.toSet());
    var routed =
        open.run("SHOW DATABASES", it -> used.contains(it.get("name"))).stream()
            .filter(it -> DatabasesFile.targetOf(it).equals(primary))
            .map(it -> it.get("name"))
            .collect(Collectors.toSet());
    var addresses = addresses(primary.get().host());
    var port = Integer.toString(primary.get().port());
    return marked.stream()
        .filter(it -> routed.contains(it.get("database")))
        .filter(it ->
            !port.equals(it.get("port"))
                || Collections.disjoint(addresses, addresses(it.getOrDefault("addr", ""))))
        .toList();
  }

  private static List<InetAddress> addresses(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  /** Before 1.24 there is no KILL_CLIENT. KILL ends idle clients too, and pauses the database. */
  private PoolerResult killDatabases(List<String> stale) throws IOException {
    var names =
        console().run("SHOW DATABASES", it -> stale.contains(it.getOrDefault("name", ""))).stream()
            .filter(it -> "0".equals(it.get("paused")))
            .map(it -> it.getOrDefault("name", ""))
            .filter(it -> it.chars().noneMatch(Character::isISOControl))
            .map(DatabasesFile::quoted)
            .toList();
    var deadline = HostClock.now().plus(PoolerRules.PAUSE_MAX);
    record(new HoldFile.Content(0, deadline, names.stream().map("RESUME "::concat).toList()));
    for (var name : names) {
      var _ = console().ask("KILL " + name);
    }
    return resume();
  }

  private PoolerResult prepare(long hold, Duration deadline) throws IOException {
    // Always rejected; the message shows a pause. Version 1.18 has no SHOW STATE.
    if (console().ask("PAUSE pgbouncer").failedWith(OperatorHolds.PAUSED_ALREADY)) {
      return new PoolerResult.PausedByOperator();
    }
    record(new HoldFile.Content(hold, deadline, List.of("RESUME")));
    return new PoolerResult.Done();
  }

  private void record(HoldFile.Content content) throws IOException {
    holdFile.write(content, Console.command(tools(), socket));
    resumeCommands = content.commands();
  }

  private PoolerResult pause() throws IOException {
    if (!isPausing) {
      console().send("PAUSE");
      isPausing = true;
    }
    var reply = console.orElseThrow().reply(PoolerRules.COUNT_EVERY);
    if (reply.isEmpty()) {
      return new PoolerResult.Pending();
    }
    isPausing = false;
    if (reply.get().failedWith(OperatorHolds.PAUSED_ALREADY)) {
      forget();
      return new PoolerResult.PausedByOperator();
    }
    return reply
        .get()
        .error()
        .<PoolerResult>map(PoolerResult.Failed::new)
        .orElseGet(PoolerResult.Done::new);
  }

  private PoolerResult resume() throws IOException {
    for (var command : resumeCommands) {
      var _ = console().ask(command); // "not paused" is as good
    }
    return forget();
  }

  private PoolerResult forget() throws IOException {
    resumeCommands = List.of();
    holdFile.remove();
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
    console.ifPresent(Console::close);
    console = Optional.empty();
    isPausing = false;
  }
}
