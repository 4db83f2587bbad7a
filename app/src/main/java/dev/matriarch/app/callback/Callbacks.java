package dev.matriarch.app.callback;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.callback.CallbackState;
import dev.matriarch.protocol.callback.Hook;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the callback scripts with Patroni's arguments: action, role and cluster name. It polls the
 * agent's {@code NodeView} on its own thread, so a script cannot delay a decision.
 */
public final class Callbacks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** The polling interval when no callbacks are configured. Each poll wakes three threads. */
  private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(1);

  /**
   * How long the last callback may run at shutdown. It may have to remove a virtual IP address, but
   * systemd's stop timeout is limited.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);

  private final Supplier<AgentSettings> settings;
  private final Supplier<Optional<NodeView>> view;
  private final ScriptLane lane;
  private final ScriptLane reloads;

  @GuardedBy("this")
  private CallbackState reported = CallbackState.UNKNOWN;

  @GuardedBy("this")
  private Optional<DynamicSettings> dynamic = Optional.empty();

  @GuardedBy("this")
  private boolean closed;

  public Callbacks(
      Supplier<AgentSettings> settings, Supplier<Optional<NodeView>> view, Problems problems) {
    lane = new ScriptLane(problems);
    reloads = new ScriptLane(problems);
    this.settings = settings;
    this.view = view;
  }

  /** Polls in the background until {@link #close} is called. */
  public void start() {
    BackgroundTask.start(
        "callbacks",
        () -> {
          while (poll(false)) {
            LockSupport.parkNanos((isUnused() ? IDLE_POLL_INTERVAL : POLL_INTERVAL).toNanos());
          }
        });
  }

  /** The dynamic configuration can name callbacks too, and comes with the cluster record. */
  private boolean isUnused() {
    return view.get().flatMap(NodeView::record).isPresent()
        && scripts(settings.get()).callbacks().isEmpty();
  }

  /** Runs the callbacks for any change since the last poll. Returns false once closed. */
  private synchronized boolean poll(boolean ends) {
    view.get().filter(_ -> !closed).ifPresent(it -> runCallbacks(it, ends));
    closed |= ends;
    return !closed;
  }

  @GuardedBy("this")
  private void runCallbacks(NodeView now, boolean ends) {
    var life = reported.after(now, ends);
    var call = life.since(reported);
    reported = life;
    call.ifPresent(it -> call(it.hook(), it.role(), lane));
    if (!dynamic.equals(Optional.of(now.settings()))) {
      if (dynamic.isPresent()) {
        reloaded();
      }
      dynamic = Optional.of(now.settings());
    }
  }

  /** Runs {@code on_reload} if PostgreSQL is running. */
  public synchronized void reloaded() {
    if (reported.runs()) {
      reported.role().ifPresent(it -> call(Hook.ON_RELOAD, it, reloads));
    }
  }

  private void call(Hook hook, PgRole role, ScriptLane on) {
    var agent = settings.get();
    var words = scripts(agent).callbacks().get(hook);
    if (words == null || agent.postgresql().isEmpty()) {
      return;
    }
    var argv = new ArrayList<>(words);
    argv.addAll(List.of(hook.text(), role.text(), agent.scope()));
    try {
      on.run(OsUser.of(agent.postgresql().get().dataDir()).switchTo(), argv);
    } catch (IllegalStateException e) {
      LOG.warn("callback {}: {}", hook.text(), e.getMessage());
    }
  }

  private ScriptSettings scripts(AgentSettings agent) {
    return view.get().map(it -> agent.scripts().over(it.settings())).orElse(agent.scripts());
  }

  /** Runs the final callback, and terminates scripts that do not finish in time. */
  @Override
  public void close() {
    var _ = poll(true);
    reloads.finish(Duration.ZERO);
    lane.finish(SHUTDOWN_TIMEOUT);
  }
}
