package dev.matriarch.actors.link;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.protocol.formation.Formation;
import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.Join;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gets this agent into the one Pekko cluster of its members, as {@link Formation} decides. */
public final class Joiner extends AbstractBehavior<Joiner.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(Joiner.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);
  private static final Duration JOIN_AGAIN_AFTER = Duration.ofSeconds(2);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** The reachable members. */
  public record MembersChanged(SortedMap<NodeId, MemberStatus> members) implements Command {}

  private record Look() implements Command {}

  private final NodeId self;
  private final AddressBook book;
  private final Consumer<String> restart;
  private final Consumer<String> restartIfIdle;
  private final Cluster cluster;
  private FormationView.ActorSystemInstance own;
  private SortedMap<NodeId, FormationView.ActorSystemInstance> others = new TreeMap<>();
  private Duration steadySince = now();
  private Duration askedAt = Duration.ZERO;

  private Joiner(
      ActorContext<Command> context,
      NodeId self,
      AddressBook book,
      Consumer<String> restart,
      Consumer<String> restartIfIdle) {
    super(context);
    this.self = self;
    this.book = book;
    this.restart = restart;
    this.restartIfIdle = restartIfIdle;
    cluster = Cluster.get(context.getSystem());
    own = instance(cluster);
  }

  /**
   * Creates the actor.
   *
   * @param restart restarts the actor system; takes the reason
   * @param restartIfIdle the same, unless that would interrupt work on PostgreSQL. An agent in a
   *     cluster of its own still reaches the others, so it can wait for any time
   */
  public static Behavior<Command> create(
      NodeId self, AddressBook book, Consumer<String> restart, Consumer<String> restartIfIdle) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(new Look(), LOOK_EVERY);
      return Behaviors.setup(context -> new Joiner(context, self, book, restart, restartIfIdle));
    });
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Command> on(Command command) {
    switch (command) {
      case MembersChanged(var members) -> saw(members);
      case Look() -> look();
    }
    return this;
  }

  private void saw(SortedMap<NodeId, MemberStatus> members) {
    var lives = new TreeMap<NodeId, FormationView.ActorSystemInstance>();
    members.forEach((node, status) -> {
      if (!node.equals(self) && book.addresses().containsKey(node)) {
        lives.put(
            node,
            new FormationView.ActorSystemInstance(status.transport(), status.transportPeers()));
      }
    });
    if (!lives.equals(others)) {
      others = Collections.unmodifiableSortedMap(lives);
      steadySince = now();
    }
  }

  private void look() {
    if (cluster.isTerminated()) {
      restart.accept("the other agents have removed this one from their connection group");
      return;
    }
    dropVacated();
    var actorSystemInstance = instance(cluster);
    if (!actorSystemInstance.equals(own)) {
      own = actorSystemInstance;
      steadySince = now();
    }
    var view =
        new FormationView(self, book.addresses().keySet(), own, others, now().minus(steadySince));
    switch (Formation.decide(view)) {
      case Formation.Action.Wait() -> {}
      case Formation.Action.Bootstrap() -> join(cluster.selfMember().address(), "creating");
      case Formation.Action.Join(var peer) -> {
        var endpoint = book.addresses().get(peer);
        if (endpoint != null) {
          join(address(endpoint), "joining %s in".formatted(peer));
        }
      }
      case Formation.Action.Restart(var because) -> restartIfIdle.accept(because);
    }
  }

  /** While Pekko waits for an unreachable node, no restarted agent can join again. */
  private void dropVacated() {
    for (var lost : cluster.state().getUnreachable()) {
      if (!lost.status().equals(org.apache.pekko.cluster.MemberStatus.down())
          && book.known().isVacant(endpoint(lost.address()))) {
        cluster.manager().tell(new Down(lost.address()));
      }
    }
  }

  private static Endpoint endpoint(Address address) {
    return Endpoint.parse(address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow());
  }

  private Address address(Endpoint endpoint) {
    return new Address(
        "pekko", getContext().getSystem().name(), endpoint.urlHost(), endpoint.port());
  }

  private void join(Address address, String what) {
    if (now().minus(askedAt).compareTo(JOIN_AGAIN_AFTER) < 0) {
      return;
    }
    askedAt = now();
    LOG.debug("{} the connection group of the agents", what);
    cluster.manager().tell(Join.create(address));
  }

  /**
   * The unique address of this actor system and, once it has joined, those in its Pekko cluster.
   */
  public static FormationView.ActorSystemInstance instance(Cluster cluster) {
    var lives = new TreeSet<String>();
    cluster.state().getMembers().forEach(it -> lives.add(text(it.uniqueAddress())));
    return new FormationView.ActorSystemInstance(text(cluster.selfMember().uniqueAddress()), lives);
  }

  private static String text(UniqueAddress address) {
    return address.address() + "#" + address.longUid();
  }
}
