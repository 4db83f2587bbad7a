package dev.matriarch.actors.event;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.ConditionChange;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Turns what the agent observes into events. It outlives a restart of the actors, and never blocks.
 */
public final class EventRecorder {
  private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

  /** The message of the actor's timer. */
  public record Look() {}

  private final NodeId self;
  private final Instant started = Instant.now();
  private final EventLog log = new EventLog(this::recorded);
  private final EventStore store;
  private final EventCommand command;
  private List<HistoryEntry> history = List.of();
  private Optional<NodeId> lastLeader = Optional.empty();

  public EventRecorder(Supplier<AgentSettings> settings) {
    self = settings.get().name();
    store = new EventStore(file(settings.get(), log));
    command = new EventCommand(settings);
  }

  private static EventFile file(AgentSettings settings, EventLog log) {
    return new EventFile(
        AgentDirectory.control(settings.cluster().dataDir()).resolve("events.jsonl"), log);
  }

  /** Adds an event to the file of a member whose agent is stopped. It blocks. */
  public static void recordOffline(AgentSettings settings, Event event) throws IOException {
    var log = new EventLog(_ -> {});
    log.record(event);
    file(settings, log).synchronize();
  }

  public EventLog log() {
    return log;
  }

  /** The actor that watches the leadership, and reports failures of the file and the command. */
  public Behavior<Look> behavior(Supplier<Optional<NodeView>> view, Problems problems) {
    Behavior<Look> looking =
        Behaviors.withTimers(timers -> {
          timers.startTimerWithFixedDelay(new Look(), Duration.ZERO, LOOK_EVERY);
          return Behaviors.receiveMessage(_ -> {
            look(problems);
            view.get()
                .ifPresent(it ->
                    it.record()
                        .ifPresent(record -> {
                          historyIs(record.history());
                          it.leader().ifPresent(leader -> leaderIs(leader, record.followsSource()));
                        }));
            return Behaviors.same();
          });
        });
    return Behaviors.supervise(looking).onFailure(SupervisorStrategy.resume());
  }

  public void changed(ConditionChange change) {
    if (!change.isOwn()) {
      return;
    }
    var condition = change.condition();
    var member = condition.member().orElse(self);
    var event =
        change.began()
            ? Event.of(
                    Instant.now(),
                    Event.Kind.CONDITION_BEGAN,
                    condition.severity(),
                    member,
                    condition.text())
                .with("advice", condition.advice().orElse(""))
            : Event.of(
                Instant.now(),
                Event.Kind.CONDITION_ENDED,
                Severity.NOTE,
                member,
                "resolved: " + condition.text());
    log.record(event.with("code", condition.code()));
  }

  void look(Problems problems) {
    store.look(problems, HostClock.now());
    problems.report("events.command", command.condition());
  }

  /** Only the agent that promoted announces a promotion. */
  void historyIs(List<HistoryEntry> current) {
    if (current.equals(history)) {
      return;
    }
    history = current;
    for (var event : PromotionEvents.of(current)) {
      if (event.get("member").equals(self.value()) && event.at().isAfter(started)) {
        log.record(event);
      } else if (log.keep(event)) {
        store.changed(HostClock.now());
      }
    }
  }

  /** An election in a standby cluster promotes nothing, so it is not in the history. */
  void leaderIs(NodeId leader, boolean isStandbyCluster) {
    lastLeader
        .filter(it -> isStandbyCluster && leader.equals(self) && !it.equals(self))
        .map(it -> "%s replaced %s as the standby leader".formatted(self, it))
        .ifPresent(it ->
            log.record(
                Event.of(Instant.now(), Event.Kind.STANDBY_LEADER, Severity.WARNING, self, it)));
    lastLeader = Optional.of(leader);
  }

  private void recorded(Event event) {
    store.changed(HostClock.now());
    command.offer(event);
  }
}
