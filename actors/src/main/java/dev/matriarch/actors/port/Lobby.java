package dev.matriarch.actors.port;

import static java.util.Comparator.comparing;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A limited number of connections, in the order of their arrival. The address that has most of them
 * is served last and loses first, so it cannot keep others out.
 */
final class Lobby<C> {
  static final int CAPACITY = 64;

  private final Map<C, InetAddress> origins = new LinkedHashMap<>();

  /** Always admits the connection, and returns the one that it displaces. */
  Optional<C> add(C connection, InetAddress origin) {
    origins.put(connection, origin);
    Optional<C> displaced =
        origins.size() > CAPACITY ? origins.keySet().stream().max(crowding()) : Optional.empty();
    displaced.ifPresent(origins::remove);
    return displaced;
  }

  void remove(C connection) {
    origins.remove(connection);
  }

  Optional<C> next(Predicate<C> isWaiting) {
    return origins.keySet().stream().filter(isWaiting).min(crowding());
  }

  private Comparator<C> crowding() {
    var counts =
        origins.values().stream().collect(Collectors.groupingBy(it -> it, Collectors.counting()));
    return comparing(it -> counts.getOrDefault(origins.get(it), 0L));
  }
}
