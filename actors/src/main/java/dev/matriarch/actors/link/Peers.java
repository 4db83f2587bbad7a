package dev.matriarch.actors.link;

import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The actors of the other agents, by their current addresses.
 *
 * <p>No message waits for a lookup or for gossip. A reference is built from the address, and stays
 * valid when that agent restarts.
 */
public final class Peers<T> {
  private record Resolved<T>(
      Map<NodeId, Endpoint> listed,
      Map<NodeId, Endpoint> registered,
      Map<NodeId, ActorRef<T>> refs) {}

  private final Supplier<Map<NodeId, ActorRef<T>>> refs;

  private Peers(Supplier<Map<NodeId, ActorRef<T>>> refs) {
    this.refs = refs;
  }

  /** References to the actor {@code name} below each other agent's root actor. */
  public static <T> Peers<T> of(ActorSystem<?> system, AddressBook book, String name) {
    return of(system, book, Map::of, name);
  }

  /**
   * As {@link #of(ActorSystem, AddressBook, String)}, with further agents.
   *
   * @param registered those that are known only from etcd
   */
  public static <T> Peers<T> of(
      ActorSystem<?> system,
      AddressBook book,
      Supplier<Map<NodeId, Endpoint>> registered,
      String name) {
    var last = new Latest<Resolved<T>>(new Resolved<>(Map.of(), Map.of(), Map.of()));
    return new Peers<>(() -> {
      var known = last.get();
      var listed = book.addresses();
      var further = registered.get();
      if (!known.listed().equals(listed) || !known.registered().equals(further)) {
        var all = new TreeMap<>(further);
        all.putAll(listed);
        all.remove(book.known().self());
        known = new Resolved<>(listed, further, resolve(system, all, name));
        last.set(known);
      }
      return known.refs();
    });
  }

  public static <T> Peers<T> of(Map<NodeId, ActorRef<T>> refs) {
    var fixed = Map.copyOf(refs);
    return new Peers<>(() -> fixed);
  }

  public Optional<ActorRef<T>> of(NodeId node) {
    return Optional.ofNullable(refs.get().get(node));
  }

  private static <T> Map<NodeId, ActorRef<T>> resolve(
      ActorSystem<?> system, Map<NodeId, Endpoint> addresses, String name) {
    var resolver = ActorRefResolver.get(system);
    var refs = new TreeMap<NodeId, ActorRef<T>>();
    addresses.forEach((node, endpoint) ->
        refs.put(
            node,
            resolver.resolveActorRef(
                "pekko://%s@%s/user/%s".formatted(system.name(), endpoint.format(), name))));
    return refs;
  }

  public Set<NodeId> nodes() {
    return refs.get().keySet();
  }

  public void tellAll(T message) {
    refs.get().values().forEach(it -> it.tell(message));
  }
}
