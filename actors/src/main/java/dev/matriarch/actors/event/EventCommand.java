package dev.matriarch.actors.event;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.status.text.DisplayText;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@code events.command} in the background, for one event at a time. For any thread; it never
 * blocks.
 */
final class EventCommand {
  static final int QUEUE_MAX = 100;

  private static final Logger LOG = LoggerFactory.getLogger(EventCommand.class);

  /**
   * The shell supplies the input, so that the time limit also covers a command that does not read
   * it.
   */
  private static final List<String> WITH_INPUT =
      List.of("/bin/sh", "-c", "printf %s \"$EVENT\" 2>/dev/null | exec \"$@\"", "sh");

  /** The path of a webhook is its password, and conditions are shown without a login. */
  private static final Pattern URL_PATH = Pattern.compile("(://[^/?\\s]++[/?])\\S+");

  private final Supplier<AgentSettings> settings;

  @GuardedBy("this")
  private final ArrayDeque<Event> queue = new ArrayDeque<>();

  @GuardedBy("this")
  private boolean isRunning;

  @GuardedBy("this")
  private boolean hasOverflowed;

  @GuardedBy("this")
  private Optional<String> failure = Optional.empty();

  @GuardedBy("this")
  private ScriptSettings.OnEvent lastRun = ScriptSettings.OnEvent.NONE;

  EventCommand(Supplier<AgentSettings> settings) {
    this.settings = settings;
  }

  /** A full queue loses the oldest of its least important events. */
  synchronized void offer(Event event) {
    // An event about the command itself could end that condition, or cause the next.
    if (!isConfigured() || event.get("code").equals(ConditionCode.EVENT_COMMAND_FAILED.text())) {
      return;
    }
    queue.add(event);
    if (queue.size() > QUEUE_MAX) {
      queue.remove(Collections.min(queue, Comparator.comparing(Event::group)));
      hasOverflowed = true;
    }
    if (!isRunning) {
      isRunning = true;
      BackgroundTask.start("event-command", this::drain);
    }
  }

  /**
   * The failure of the last run with the current setting, or that the queue has overflowed since it
   * was last empty.
   */
  synchronized Optional<Condition> condition() {
    failure = failure.filter(_ -> lastRun.equals(settings.get().scripts().onEvent()));
    return failure
        .or(() -> Optional.of("is too slow, and skips events").filter(_ -> hasOverflowed))
        .map(it ->
            ConditionCode.EVENT_COMMAND_FAILED
                .of("events.command " + it)
                .advise(
                    "Fix the command or its receiver, and test it with `matriarch reload`."
                        + " `matriarch events` shows what was missed."));
  }

  private boolean isConfigured() {
    return settings.get().scripts().onEvent().command().isPresent();
  }

  private void drain() {
    for (var next = next(); next.isPresent(); next = next()) {
      var agent = settings.get();
      try {
        ended(next.get(), agent, run(next.get(), agent));
      } catch (RuntimeException | Error e) {
        ended(next.get(), agent, Optional.of("could not be started: " + e));
      }
    }
  }

  private synchronized Optional<Event> next() {
    isRunning = !queue.isEmpty();
    if (!isRunning) {
      hasOverflowed = false;
    }
    return Optional.ofNullable(queue.poll());
  }

  private void ended(Event event, AgentSettings agent, Optional<String> result) {
    var shown =
        result
            .map(it ->
                URL_PATH
                    .matcher(Secrets.hidden(it))
                    .replaceAll("$1" + Problem.HIDDEN)
                    .replace('\n', ' '))
            .map(DisplayText::shortened);
    synchronized (this) {
      failure = shown;
      lastRun = agent.scripts().onEvent();
    }
    shown.ifPresent(
        it -> LOG.warn("could not announce event {}: events.command {}", event.id(), it));
  }

  /** Returns the failure. */
  private static Optional<String> run(Event event, AgentSettings agent) {
    var script = agent.scripts().onEvent();
    if (script.command().isEmpty()) {
      return Optional.empty();
    }
    // Only root needs to look at the data directory, whose disk may hang.
    var user =
        agent
            .postgresql()
            .filter(_ -> PosixCalls.effectiveUser() == 0)
            .flatMap(it -> OsUser.of(it.dataDir()).switchTo());
    var argv = Stream.concat(WITH_INPUT.stream(), script.command().get().stream()).toList();
    var input = EventLine.write(event.with("cluster", agent.scope()));
    return switch (new PgCommand(user, argv, Map.of("EVENT", input)).run(script.timeout())) {
      case PgCommand.Result.Exited(var code, _, _) when code == 0 -> Optional.empty();
      case PgCommand.Result.Exited(var code, _, var output) ->
          Optional.of("exited with status %d: %s".formatted(code, output));
      case PgCommand.Result.TimedOut(var after, var output) ->
          Optional.of("timed out after %s: %s".formatted(Quantity.shown(after), output));
      case PgCommand.Result.NotRun(var reason) -> Optional.of("could not be started: " + reason);
    };
  }
}
