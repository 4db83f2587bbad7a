package dev.matriarch.actors.journal;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionChange;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers since when each condition holds, and logs its beginning and its end. For one thread.
 */
public final class ConditionLog {
  private static final Logger LOG = LoggerFactory.getLogger(ConditionLog.class);

  /** A switchover or restart takes less, and so does the gap between two failing attempts. */
  private static final Duration SETTLED_AFTER = Duration.ofSeconds(5);

  /** The hosts of a cluster do not boot at the same moment. */
  private static final Duration STARTUP = Duration.ofSeconds(30);

  /** The times are on the host's clock since boot. */
  private record Seen(Condition condition, Duration first, Duration last) {}

  private final Map<Condition.Key, Seen> open = new LinkedHashMap<>();
  private final Map<Condition.Key, ConditionChange> begun = new HashMap<>();
  private Consumer<ConditionChange> listener = _ -> {};
  private Optional<Duration> quietUntil = Optional.empty();

  /** Call it before the first {@link #look}. The listener must not block. */
  public void onChange(Consumer<ConditionChange> next) {
    listener = next;
  }

  /** Returns since when each condition holds, in epoch seconds. */
  public Map<Condition.Key, Long> look(
      NodeView view, List<Condition> current, Duration now, Instant clock) {
    var isHealthy = current.stream().allMatch(it -> it.severity() == Severity.NOTE);
    quietUntil = Optional.of(isHealthy ? now : quietUntil.orElse(now.plus(STARTUP)));
    var since = new HashMap<Condition.Key, Long>();
    for (var condition : current) {
      var key = condition.key();
      var before = Optional.ofNullable(open.get(key));
      var began =
          before
              .flatMap(it -> it.condition().since())
              .or(condition::since)
              .orElse(clock.getEpochSecond());
      var seen =
          new Seen(
              condition.withSince(Optional.of(began)), before.map(Seen::first).orElse(now), now);
      open.put(key, seen);
      since.put(key, began);
      if (condition.severity() != Severity.NOTE
          && now.compareTo(quietUntil.get()) >= 0
          && isSettled(seen.first(), now)
          && !begun.containsKey(key)) {
        var change = new ConditionChange(seen.condition(), true, isOwn(condition, view));
        begun.put(key, change);
        LOG.warn("condition {} began: {}", condition.code(), condition.textWithAdvice());
        listener.accept(change);
      }
    }
    List.copyOf(open.values()).stream()
        .filter(it -> isSettled(it.last(), now))
        .forEach(it -> end(it, view));
    return Map.copyOf(since);
  }

  private void end(Seen seen, NodeView view) {
    var condition = seen.condition();
    // A member that has fallen silent has not recovered.
    if (condition
        .member()
        .filter(it -> view.allMembers().contains(it) && view.statusIfReachable(it).isEmpty())
        .isPresent()) {
      return;
    }
    open.remove(condition.key());
    var beginning = begun.remove(condition.key());
    if (beginning != null) {
      LOG.info(
          "condition {} ended after {} s: {}",
          condition.code(),
          seen.last().minus(seen.first()).toSeconds(),
          condition.text());
      listener.accept(new ConditionChange(condition, false, beginning.isOwn()));
    }
  }

  private static boolean isSettled(Duration since, Duration now) {
    return now.minus(since).compareTo(SETTLED_AFTER) >= 0;
  }

  /** The member concerned is responsible, or else the leader, or else the first by name. */
  private static boolean isOwn(Condition condition, NodeView view) {
    return Stream.of(
            condition.member().stream(), view.leader().stream(), view.allMembers().stream())
        .flatMap(it -> it)
        .filter(it ->
            it.equals(view.self().node())
                || view.statusIfReachable(it).flatMap(MemberStatus::conditions).isPresent())
        .findFirst()
        .equals(Optional.of(view.self().node()));
  }
}
