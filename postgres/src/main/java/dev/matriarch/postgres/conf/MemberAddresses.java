package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.Latest;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The IP addresses of the other members, for {@code pg_hba.conf}. A host name in that file would
 * cost every client a reverse lookup, so names are resolved here, in the background: a failover
 * must not wait for DNS.
 */
public final class MemberAddresses {
  private static final Duration RESOLVE_EVERY = Duration.ofSeconds(2);

  /** A name that cannot be resolved keeps its last addresses. */
  private final Map<String, List<InetAddress>> resolved = new ConcurrentHashMap<>();

  private final Latest<Set<String>> hosts;
  private List<InetAddress> reported;
  private final AtomicBoolean resolving = new AtomicBoolean();
  private Duration resolveAt = Duration.ZERO;

  /**
   * @param configured the hosts to assume until the members have reported theirs
   */
  public MemberAddresses(Collection<String> configured) {
    hosts = new Latest<>(Set.copyOf(configured));
    reported = get();
  }

  /** The addresses that are known now; on any thread. */
  public List<InetAddress> get() {
    return hosts.get().stream()
        .flatMap(host ->
            HbaRule.literal(host)
                .map(List::of)
                .orElseGet(() -> resolved.getOrDefault(host, List.of()))
                .stream())
        .distinct()
        .sorted(Comparator.comparing(InetAddress::getHostAddress))
        .toList();
  }

  /**
   * Takes the members' current hosts; for one thread.
   *
   * @return whether the addresses differ from those of the last call
   */
  public boolean update(Set<String> current, Duration now) {
    var isNew = !current.equals(hosts.get());
    if (isNew) {
      hosts.set(Set.copyOf(current));
      resolveAt = now;
    }
    if (now.compareTo(resolveAt) >= 0 && resolving.compareAndSet(false, true)) {
      resolveAt = now.plus(RESOLVE_EVERY);
      BackgroundTask.start("member-addresses", this::resolve);
    }
    if (!isNew && resolved.isEmpty()) {
      return false;
    }
    var before = reported;
    reported = get();
    return !reported.equals(before);
  }

  private void resolve() {
    try {
      hosts.get().stream().filter(it -> HbaRule.literal(it).isEmpty()).forEach(this::resolve);
    } finally {
      resolving.set(false);
    }
  }

  private void resolve(String name) {
    try {
      resolved.put(name, List.of(InetAddress.getAllByName(name)));
    } catch (UnknownHostException e) {
      // The next round tries again.
    }
  }
}
