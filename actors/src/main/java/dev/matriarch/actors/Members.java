package dev.matriarch.actors;

import dev.matriarch.actors.leadership.Membership;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.EarlyFollowing;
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
 * Exchanges the members' status. This member's is sent once a second and when it changes. The
 * status of a member that stays unreachable is dropped.
 *
 * <p>During a failover the status changes every few milliseconds, and each message costs every
 * member a decision while clients are waiting. Only a change that others wait for is therefore sent
 * at once, and the rest is batched. In a switchover, the rest waits for the regular message.
 *
 * <p>Under write load, the WAL positions differ in every status. Such a change is sent, and passed
 * to the watcher, only once in each {@link #CHECK_INTERVAL}, however many members there are.
 */
public final class Members extends AbstractBehavior<Members.Command> {
  private static final Duration SEND_INTERVAL = Duration.ofSeconds(1);

  /** The rate at which a member receives changes then does not grow with the cluster. */
  private static final Duration BATCH_INTERVAL_PER_PEER = Duration.ofMillis(25);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  /** A member counts as unreachable when a status message is missing, and not merely late. */
  private static final Duration SILENT_AFTER = Duration.ofSeconds(2);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** Another member's status. */
  public record Told(MemberStatus status, AddressBook.Announcement announcement)
      implements Command, WireMessage {}

  /** This member's status. */
  public record Publish(MemberStatus status) implements Command {}

  /** Sets how long the last status of an unreachable member is kept. */
  public record ForgetAfter(Duration silence) implements Command {}

  private record Resend() implements Command {}

  private record BatchEnded() implements Command {}

  private record CheckOverdue() implements Command {}

  /** The status of all reachable members, including this one. */
  public record Heard(SortedMap<NodeId, MemberStatus> members) {}

  /** A reference to this actor for the packages that do not know its messages. */
  record Ref(ActorRef<Command> actor) implements Membership {
    @Override
    public void publish(MemberStatus status) {
      actor.tell(new Publish(status));
    }

    @Override
    public void forgetAfter(Duration silence) {
      actor.tell(new ForgetAfter(silence));
    }
  }

  private record Entry(MemberStatus status, Duration at) {}

  private final TimerScheduler<Command> timers;
  private final Peers<Command> peers;
  private final AddressBook book;
  private final Consumer<Heard> watcher;
  private final Supplier<Duration> clock;
  private final SortedMap<NodeId, Entry> entries = new TreeMap<>();
  private final Latest<SortedMap<NodeId, Silence>> silent;
  private SortedMap<NodeId, Endpoint> addresses;
  private Optional<MemberStatus> ownStatus = Optional.empty();
  private Optional<MemberStatus> sent = Optional.empty();
  private Duration silence = Duration.ofSeconds(5);

  /** Whether changes of this member's status are currently batched. */
  private boolean batching;

  /** Whether this member's WAL positions alone have caused a message since the last check. */
  private boolean hasSentPositions;

  /** Whether there are WAL positions that the watcher has not got. */
  private boolean hasUnshownPositions;

  private Members(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Peers<Command> peers,
      AddressBook book,
      Consumer<Heard> watcher,
      Latest<SortedMap<NodeId, Silence>> silent,
      Supplier<Duration> clock) {
    super(context);
    this.timers = timers;
    this.peers = peers;
    this.book = book;
    addresses = book.addresses();
    this.watcher = watcher;
    this.silent = silent;
    this.clock = clock;
  }

  /**
   * Creates the actor.
   *
   * @param silent initially all other members; kept up to date with the unreachable ones, for
   *     display. The watcher is notified of each change
   */
  static Behavior<Command> create(
      Peers<Command> peers,
      AddressBook book,
      Consumer<Heard> watcher,
      Latest<SortedMap<NodeId, Silence>> silent) {
    return create(peers, book, watcher, silent, () -> Duration.ofNanos(HostClock.bootNanos()));
  }

  /** Creates the actor with another monotonic clock. */
  static Behavior<Command> create(
      Peers<Command> peers,
      AddressBook book,
      Consumer<Heard> watcher,
      Latest<SortedMap<NodeId, Silence>> silent,
      Supplier<Duration> clock) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerAtFixedRate(new Resend(), SEND_INTERVAL);
      timers.startTimerAtFixedRate(new CheckOverdue(), CHECK_INTERVAL);
      return Behaviors.setup(
          context -> new Members(context, timers, peers, book, watcher, silent, clock));
    });
  }

  /**
   * The unreachable members at the start of an actor system: all but this one.
   *
   * @param earlier the last view of the previous actor system in this process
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
              .flatMap(it -> Optional.ofNullable(it.unreachable().get(node)))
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
      case Told(var status, var announcement) -> {
        if (book.accept(status.node(), announcement)) {
          followBook();
          put(status);
        }
      }
      case Publish(var status) -> {
        ownStatus = Optional.of(status);
        sendChange();
      }
      case BatchEnded() -> {
        batching = false;
        sendChange();
      }
      case ForgetAfter(var longest) -> silence = longest;
      case Resend() -> {
        sendOwn();
        markOverdue();
        forget();
      }
      case CheckOverdue() -> {
        followBook();
        markOverdue();
        hasSentPositions = false;
        if (hasUnshownPositions) {
          show();
        }
      }
    }
    return this;
  }

  /** What is held back here leaves with the next message. */
  private void sendChange() {
    var status = ownStatus.orElseThrow();
    if (sent.isPresent() && !isDue(status, sent.get())) {
      return;
    }
    hasSentPositions |= sent.filter(status::hasOnlyAdvancedSince).isPresent();
    batching = true;
    timers.startSingleTimer(
        new BatchEnded(), BATCH_INTERVAL_PER_PEER.multipliedBy(Math.max(2, peers.nodes().size())));
    sendOwn();
  }

  private boolean isDue(MemberStatus status, MemberStatus before) {
    var heard =
        entries.values().stream()
            .map(Entry::status)
            .filter(it -> !silent.get().containsKey(it.node()));
    if (EarlyFollowing.isUnderWay(heard)) {
      return status.hasAwaitedChangeSince(before);
    }
    if (batching) {
      return status.hasUrgentChangeSince(before);
    }
    return !status.equals(before) && !(hasSentPositions && status.hasOnlyAdvancedSince(before));
  }

  private void sendOwn() {
    ownStatus.ifPresent(status -> {
      sent = ownStatus;
      put(status);
      peers.tellAll(new Told(status, book.announcement()));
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
    if (wasSilent || before == null || !status.hasOnlyAdvancedSince(before.status())) {
      show();
    } else if (!status.equals(before.status())) {
      hasUnshownPositions = true;
    }
  }

  /**
   * Forgets the status of removed and moved members. At a new address a member starts as
   * unreachable.
   */
  private void followBook() {
    var before = addresses;
    addresses = book.addresses();
    if (addresses.equals(before)) {
      return;
    }
    var unreachable = new TreeMap<>(silent.get());
    before.forEach((node, address) -> {
      if (!address.equals(addresses.get(node))) {
        entries.remove(node);
        unreachable.remove(node);
      }
    });
    for (var node : peers.nodes()) {
      if (!entries.containsKey(node)) {
        unreachable.putIfAbsent(node, new Silence(Instant.now(), Optional.empty()));
      }
    }
    silent.set(Collections.unmodifiableSortedMap(unreachable));
    show();
  }

  private void forget() {
    var oldest = clock.get().minus(silence);
    if (entries.values().removeIf(it -> it.at().compareTo(oldest) < 0)) {
      show();
    }
  }

  /** Marks the members whose status is overdue as unreachable. */
  private void markOverdue() {
    var now = clock.get();
    var known = silent.get();
    var all = new TreeMap<>(known);
    entries.forEach((node, entry) -> {
      var quiet = now.minus(entry.at());
      var isOwn = ownStatus.filter(it -> it.node().equals(node)).isPresent();
      if (!isOwn && quiet.compareTo(SILENT_AFTER) >= 0) {
        all.putIfAbsent(node, new Silence(Instant.now().minus(quiet), Optional.of(entry.status())));
      }
    });
    if (all.size() > known.size()) {
      silent.set(Collections.unmodifiableSortedMap(all));
      show();
    }
  }

  private void show() {
    hasUnshownPositions = false;
    var heard = new TreeMap<NodeId, MemberStatus>();
    entries.forEach((node, entry) -> heard.put(node, entry.status()));
    watcher.accept(new Heard(Collections.unmodifiableSortedMap(heard)));
  }
}
