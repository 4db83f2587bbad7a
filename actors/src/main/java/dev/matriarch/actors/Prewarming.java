package dev.matriarch.actors;

import dev.matriarch.actors.link.Peers;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.prewarm.CacheWarmer;
import dev.matriarch.postgres.prewarm.HotBlockScan;
import dev.matriarch.postgres.prewarm.HotBlocks;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.prewarm.PrewarmRules;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.Warmth;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Passes the leader's list of hot blocks to the failover candidates, and has them keep those blocks
 * cached.
 *
 * <p>A standby asks for one small part at a time, so the list never fills the connection. The
 * leader makes a list only when it is asked.
 */
public final class Prewarming {
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration ASK_EVERY = Duration.ofSeconds(4);
  private static final int PART_BYTES = 16 << 10;

  /** A new leader needs its CPU for the clients that return. */
  private static final Duration FIRST_SCAN_AFTER = Duration.ofSeconds(10);

  private static final Duration SCAN_EVERY = Duration.ofSeconds(20);

  /** Limits the scans of a large server to a hundredth of one CPU. */
  private static final int PAUSE_PER_SCAN = 100;

  private static final Duration HUNG_AFTER = Duration.ofMinutes(10);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * The standby has {@code offset} bytes of a list. There is no answer if that is all of the newest
   * one.
   */
  public record Fetch(NodeId from, long listId, int offset) implements Command, WireMessage {}

  /** A part of a list of {@code size} bytes, in Base64. */
  public record Part(long listId, int offset, int size, String content)
      implements Command, WireMessage {}

  private record Tick() implements Command {}

  private record Scanned(long listId, HotBlocks list, Duration took) implements Command {}

  private final ActorRef<Command> self;
  private final PostgresHost host;
  private final Peers<Command> peers;
  private final Supplier<Optional<NodeView>> view;
  private final Latest<Optional<Warmth>> warmth;

  private final RepeatedCheck scans;
  private final HotBlockScan scan = new HotBlockScan();
  private Optional<Scanned> published = Optional.empty();
  private Duration scanAt = Duration.ZERO;

  private final RepeatedCheck rounds;
  private Optional<CacheWarmer> warmer = Optional.empty();
  private final ByteArrayOutputStream arriving = new ByteArrayOutputStream();
  private long arrivingId;
  private Optional<HotBlocks> received = Optional.empty();
  private Duration askAt = Duration.ZERO;

  private Prewarming(
      ActorRef<Command> self,
      PostgresHost host,
      Peers<Command> peers,
      Supplier<Optional<NodeView>> view,
      Latest<Optional<Warmth>> warmth,
      Problems problems) {
    this.self = self;
    this.host = host;
    this.peers = peers;
    this.view = view;
    this.warmth = warmth;
    scans = new RepeatedCheck("list the hot blocks", SCAN_EVERY, HUNG_AFTER, problems);
    rounds = new RepeatedCheck("prewarm the page cache", Duration.ZERO, HUNG_AFTER, problems);
  }

  static Behavior<Command> create(
      PostgresHost host,
      Peers<Command> peers,
      Supplier<Optional<NodeView>> view,
      Latest<Optional<Warmth>> warmth,
      Problems problems) {
    Behavior<Command> behavior =
        Behaviors.setup(context ->
            Behaviors.withTimers(timers -> {
              timers.startTimerWithFixedDelay(new Tick(), TICK);
              return new Prewarming(context.getSelf(), host, peers, view, warmth, problems)
                  .running();
            }));
    // Prewarming is optional, so its failure must not restart the other actors.
    return Behaviors.supervise(behavior).onFailure(SupervisorStrategy.resume());
  }

  private Behavior<Command> running() {
    return Behaviors.receive(Command.class)
        .onAnyMessage(command -> {
          view.get().ifPresent(it -> on(command, it, HostClock.now()));
          return Behaviors.same();
        })
        .onSignal(
            PostStop.class,
            _ -> {
              scans.cancel();
              rounds.cancel();
              return Behaviors.same();
            })
        .build();
  }

  private void on(Command command, NodeView node, Duration now) {
    switch (command) {
      case Tick() -> {
        if (!PrewarmRules.publishes(node)) {
          scans.cancel();
          published = Optional.empty();
          scanAt = now.plus(FIRST_SCAN_AFTER);
        }
        keepWarm(node, now);
        warmth.set(warmer.flatMap(CacheWarmer::warmth));
      }
      case Fetch fetch -> {
        if (PrewarmRules.publishes(node) && now.compareTo(scanAt) >= 0) {
          scans.run(
              now,
              () -> {
                var list = scan.run(host.local(), host.dataDir());
                self.tell(new Scanned(now.toNanos(), list, HostClock.now().minus(now)));
              });
        }
        published.ifPresent(it -> answer(fetch, it));
      }
      case Scanned scanned -> {
        // A single slow scan, such as the first, says little about the next.
        var before = published.map(Scanned::took).orElse(Duration.ZERO);
        scanAt =
            now.plus(Collections.min(List.of(before, scanned.took())).multipliedBy(PAUSE_PER_SCAN));
        published = Optional.of(scanned);
      }
      case Part part -> receive(part, node, now);
    }
  }

  private void answer(Fetch fetch, Scanned newest) {
    var offset = fetch.listId() == newest.listId() ? fetch.offset() : 0;
    var list = newest.list();
    if (offset < list.size()) {
      var content = Base64.getEncoder().encodeToString(list.part(offset, PART_BYTES));
      peers
          .of(fetch.from())
          .ifPresent(it -> it.tell(new Part(newest.listId(), offset, list.size(), content)));
    }
  }

  private void keepWarm(NodeView node, Duration now) {
    if (!PrewarmRules.keepsWarm(node)) {
      rounds.cancel();
      warmer = Optional.empty();
      received = Optional.empty();
      arriving.reset();
      return;
    }
    if (now.compareTo(askAt) >= 0) {
      ask(node, now);
    }
    var current = warmer.orElseGet(() -> new CacheWarmer(host.dataDir(), HostMemory.OWN));
    warmer = Optional.of(current);
    if (received.isPresent() && current.isDue(now)) {
      var list = received.get();
      rounds.run(
          now,
          () ->
              current.round(
                  list,
                  node.settings().prewarmRate(),
                  () -> view.get().filter(PrewarmRules::mayRead).isPresent()));
    }
  }

  private void ask(NodeView node, Duration now) {
    askAt = now.plus(ASK_EVERY);
    PrewarmRules.source(node)
        .flatMap(peers::of)
        .ifPresent(it -> it.tell(new Fetch(node.self().node(), arrivingId, arriving.size())));
  }

  private void receive(Part part, NodeView node, Duration now) {
    if (part.listId() != arrivingId) {
      arrivingId = part.listId();
      arriving.reset();
    }
    if (part.offset() == arriving.size() && part.offset() < HotBlocks.BYTES_MAX) {
      arriving.writeBytes(Base64.getDecoder().decode(part.content()));
      if (arriving.size() < part.size()) {
        ask(node, now);
      } else {
        received = Optional.of(new HotBlocks(arriving.toByteArray()));
      }
    }
  }
}
