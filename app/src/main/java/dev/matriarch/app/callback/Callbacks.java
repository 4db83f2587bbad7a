package dev.matriarch.app.callback;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.callback.Hook;
import dev.matriarch.protocol.callback.ServerLife;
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
 * Calls the operator's scripts with Patroni's arguments: hook, role, and the cluster's name. It
 * looks at the agent's picture of itself from outside, so that no script can hold up a decision.
 */
public final class Callbacks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(50);

  /** Without callbacks nothing waits for a look, and each one wakes three threads. */
  private static final Duration LOOK_UNUSED_EVERY = Duration.ofSeconds(1);

  /** An address has to go before the host's next start, and systemd does not wait for ever. */
  private static final Duration LAST_WORD = Duration.ofSeconds(10);

  private final Supplier<AgentSettings> settings;
  private final Supplier<Optional<NodeView>> view;
  private final ScriptLane lane = new ScriptLane();
  private final ScriptLane reloads = new ScriptLane();
  private ServerLife told = ServerLife.UNKNOWN;
  private Optional<DynamicSettings> dynamic = Optional.empty();
  private boolean closed;

  public Callbacks(Supplier<AgentSettings> settings, Supplier<Optional<NodeView>> view) {
    this.settings = settings;
    this.view = view;
  }

  /** Begins to look, until it is closed. */
  public void start() {
    Thread.ofVirtual()
        .name("callbacks")
        .start(() -> {
          while (look(false)) {
            LockSupport.parkNanos((isUnused() ? LOOK_UNUSED_EVERY : LOOK_EVERY).toNanos());
          }
        });
  }

  /** The dynamic configuration can name callbacks too, and comes with the cluster record. */
  private boolean isUnused() {
    return view.get().flatMap(NodeView::record).isPresent()
        && scripts(settings.get()).callbacks().isEmpty();
  }

  /** Tells what has changed; false once it is closed. */
  private synchronized boolean look(boolean ends) {
    view.get().filter(_ -> !closed).ifPresent(it -> tell(it, ends));
    closed |= ends;
    return !closed;
  }

  private void tell(NodeView now, boolean ends) {
    var life = told.after(now, ends);
    var call = life.since(told);
    told = life;
    call.ifPresent(it -> call(it.hook(), it.role(), lane));
    if (!dynamic.equals(Optional.of(now.settings()))) {
      if (dynamic.isPresent()) {
        reloaded();
      }
      dynamic = Optional.of(now.settings());
    }
  }

  /** The server got to read its configuration again. */
  public synchronized void reloaded() {
    if (told.runs()) {
      told.role().ifPresent(it -> call(Hook.ON_RELOAD, it, reloads));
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

  /** Tells the last of it, and leaves no script behind. */
  @Override
  public void close() {
    var _ = look(true);
    reloads.finish(Duration.ZERO);
    lane.finish(LAST_WORD);
  }
}
