package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.link.LeaderProbe;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.WalReceiverWakeUp;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.node.state.HaView.FenceState;
import dev.matriarch.protocol.postgres.PgState;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Makes a standby that has lost its stream reconnect quickly, because commits may wait for it, but
 * only while the leader's server is running. With so short a {@code wal_retrieve_retry_interval},
 * all standbys would keep starting WAL receivers while there is no leader, and take the CPU from
 * the election.
 */
public final class WalReceiverRetry {
  private static final Duration EVERY = Duration.ofMillis(100);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * Sets the standby to watch.
   *
   * @param standby its postmaster; empty to stop watching
   */
  public record WatchStandby(Optional<ProcessId> standby) implements Command {
    /** The local standby, if it is to stream from a leader whose server runs. */
    public static WatchStandby of(NodeState node) {
      return new WatchStandby(
          node.leaderStatus()
              .filter(it -> !it.node().equals(node.self()) && it.state() == PgState.RUNNING)
              // A fenced standby has no upstream, or briefly one that must not be reloaded.
              .filter(_ -> node.fenceState() == FenceState.OPEN)
              .flatMap(_ -> node.postgres().standby())
              .filter(it -> !it.upstream().isEmpty() && !it.replayDelayed())
              .flatMap(_ -> node.postgres().postmaster())
              .map(ProcessId::of));
    }
  }

  private record Look() implements Command {}

  private final ActorContext<Command> context;
  private final TimerScheduler<Command> timers;
  private final WalReceiverWakeUp call = new WalReceiverWakeUp();

  private WalReceiverRetry(ActorContext<Command> context, TimerScheduler<Command> timers) {
    this.context = context;
    this.timers = timers;
  }

  public static Behavior<Command> create() {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new WalReceiverRetry(context, timers).caringFor(new WatchStandby(Optional.empty()))));
  }

  private Behavior<Command> caringFor(WatchStandby care) {
    return Behaviors.receive(Command.class)
        .onMessageEquals(care, Behaviors::same)
        .onMessage(
            WatchStandby.class,
            next -> {
              timers.cancelAll();
              next.standby().ifPresent(this::look);
              return caringFor(next);
            })
        .onMessage(
            Look.class,
            _ -> {
              care.standby().ifPresent(this::look);
              return Behaviors.same();
            })
        .build();
  }

  /** Wakes the standby if it has no WAL receiver, and otherwise waits for the receiver to exit. */
  private void look(ProcessId standby) {
    var self = context.getSelf();
    var exit = call.ifMissing(standby);
    if (exit.isPresent()) {
      var system = context.getSystem();
      var _ =
          exit.get()
              .thenRun(() -> {
                LeaderProbe.streamEnded(system);
                self.tell(new Look());
              });
    } else {
      timers.startSingleTimer(new Look(), EVERY);
    }
  }
}
