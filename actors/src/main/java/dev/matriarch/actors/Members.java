package dev.matriarch.actors;

import dev.matriarch.actors.leadership.Membership;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * What each member last said of itself. The own status goes to the others once a second and on
 * change; who falls silent is forgotten.
 *
 * <p>While leadership changes a status changes every few milliseconds, and each one costs all
 * members a message and a decision, just when clients wait. So only what others wait for is told at
 * once; the rest shortly after, in one.
 */
public final class Members extends AbstractBehavior<Members.Command> {
  private static final Duration TELL_EVERY = Duration.ofSeconds(1);
  private static final Duration GATHER_FOR = Duration.ofMillis(50);
  private static final Duration LISTEN_EVERY = Duration.ofMillis(500);

  /** Who has missed one telling, and was not only late, is said to be silent. */
  private static final Duration SILENT_AFTER = Duration.ofSeconds(2);

  /** What this actor reacts to. */
  public sealed interface Command {}

  /** From another agent. */
  public record Told(MemberStatus status) implements Command, WireMessage {}

  /** The own status. */
  public record Publish(MemberStatus status) implements Command {}

  /**
   * How long a silent member is remembered.
   *
   * @param silence longest silence
   */
  public record Remember(Duration silence) implements Command {}

  private record Again() implements Command {}

  private record Gathered() implements Command {}

  private record Listen() implements Command {}

  /** All that are heard, this node included. */
  public record Heard(SortedMap<NodeId, MemberStatus> members) {}

  /** A reference to this actor for the packages that do not know its messages. */
  record Ref(ActorRef<Command> actor) implements Membership {
    @Override
    public void publish(MemberStatus status) {
      actor.tell(new Publish(status));
    }

    @Override
    public void forgetAfter(Duration silence) {
      actor.tell(new Remember(silence));
    }
  }

  private record Entry(MemberStatus status, Duration at) {}

  private final TimerScheduler<Command> timers;
  private final Peers<Command> peers;
  private final Consumer<Heard> watcher;
  private final Supplier<Duration> clock;
  private final SortedMap<NodeId, Entry> entries = new TreeMap<>();
  private final Latest<SortedMap<NodeId, Silence>> silent;
  private Optional<MemberStatus> own = Optional.empty();
  private Optional<MemberStatus> told = Optional.empty();
  private Duration silence = Duration.ofSeconds(5);

  /** Another change of the own status waits until then. */
  private boolean gathering;

  private Members(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Peers<Command> peers,
      Consumer<Heard> watcher,
      Latest<SortedMap<NodeId, Silence>> silent,
      Supplier<Duration> clock) {
    super(context);
    this.timers = timers;
    this.peers = peers;
    this.watcher = watcher;
    this.silent = silent;
    this.clock = clock;
  }

  /**
   * Hears nobody yet.
   *
   * @param silent has all others, and gets who has said nothing for a moment; for operators. The
   *     watcher hears of each change
   */
  static Behavior<Command> create(
      Peers<Command> peers, Consumer<Heard> watcher, Latest<SortedMap<NodeId, Silence>> silent) {
    return create(peers, watcher, silent, () -> Duration.ofNanos(HostClock.bootNanos()));
  }

  /**
   * As above.
   *
   * @param clock monotonic
   */
  static Behavior<Command> create(
      Peers<Command> peers,
      Consumer<Heard> watcher,
      Latest<SortedMap<NodeId, Silence>> silent,
      Supplier<Duration> clock) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerAtFixedRate(new Again(), TELL_EVERY);
      timers.startTimerAtFixedRate(new Listen(), LISTEN_EVERY);
      return Behaviors.setup(
          context -> new Members(context, timers, peers, watcher, silent, clock));
    });
  }

  /**
   * All others, as long as this life of the agent has not heard them.
   *
   * @param earlier what the last life of this process knew at its end
   */
  static SortedMap<NodeId, Silence> unheard(
      NodeId self, Set<NodeId> configured, Optional<NodeView> earlier) {
    var now = Instant.now();
    var silent = new TreeMap<NodeId, Silence>();
    for (var node : configured) {
      var last = earlier.flatMap(it -> Optional.ofNullable(it.members().get(node)));
      silent.put(
          node,
          earlier
              .flatMap(it -> Optional.ofNullable(it.silent().get(node)))
              .orElseGet(() -> new Silence(now, last)));
    }
    silent.remove(self);
    return Collections.unmodifiableSortedMap(silent);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case Told(var status) -> put(status);
      case Publish(var status) -> {
        var before = own;
        own = Optional.of(status);
        if (!own.equals(before)
            && (!gathering || before.filter(it -> !status.isNewsAfter(it)).isEmpty())) {
          tellOwn();
          gathering = true;
          timers.startSingleTimer(new Gathered(), GATHER_FOR);
        }
      }
      case Gathered() -> {
        gathering = false;
        if (!own.equals(told)) {
          tellOwn();
        }
      }
      case Remember(var longest) -> silence = longest;
      case Again() -> {
        tellOwn();
        listen();
        forget();
      }
      case Listen() -> listen();
    }
    return this;
  }

  private void tellOwn() {
    own.ifPresent(status -> {
      told = own;
      put(status);
      peers.tellAll(new Told(status));
    });
  }

  private void put(MemberStatus status) {
    var before = entries.put(status.node(), new Entry(status, clock.get()));
    var wasSilent = silent.get().containsKey(status.node());
    if (wasSilent) {
      var others = new TreeMap<>(silent.get());
      others.remove(status.node());
      silent.set(Collections.unmodifiableSortedMap(others));
    }
    if (wasSilent || before == null || !before.status().equals(status)) {
      show();
    }
  }

  private void forget() {
    var oldest = clock.get().minus(silence);
    if (entries.values().removeIf(it -> it.at().compareTo(oldest) < 0)) {
      show();
    }
  }

  /** What an agent has not said of itself for a moment may be true no more. */
  private void listen() {
    var now = clock.get();
    var known = silent.get();
    var all = new TreeMap<>(known);
    entries.forEach((node, said) -> {
      var quiet = now.minus(said.at());
      var isOwn = own.filter(it -> it.node().equals(node)).isPresent();
      if (!isOwn && quiet.compareTo(SILENT_AFTER) >= 0) {
        all.putIfAbsent(node, new Silence(Instant.now().minus(quiet), Optional.of(said.status())));
      }
    });
    if (all.size() > known.size()) {
      silent.set(Collections.unmodifiableSortedMap(all));
      show();
    }
  }

  private void show() {
    var heard = new TreeMap<NodeId, MemberStatus>();
    entries.forEach((node, entry) -> heard.put(node, entry.status()));
    watcher.accept(new Heard(Collections.unmodifiableSortedMap(heard)));
  }
}
