package dev.matriarch.persistence.etcd.client;

import dev.matriarch.config.settings.EtcdSettings.Domain;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Hashtable;
import java.util.List;
import java.util.Optional;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

/**
 * Discovers etcd members through DNS SRV records.
 *
 * @param server {@code dns:} for the host's name servers, or a URL such as {@code
 *     dns://10.0.0.53:53}
 */
record ServiceRecords(String server) {
  private static final String TIME_OUT_MS = "500";
  private static final String TRIES = "2";

  /**
   * The records of one service name.
   *
   * @param members their URLs, in order of preference
   * @param forPeers whether these are peer URLs, which have to be queried for the client URLs
   */
  record Found(List<URI> members, boolean forPeers) {}

  private record Kind(String name, String scheme, boolean forPeers) {}

  private static final List<Kind> KINDS =
      List.of(
          new Kind("_etcd-client-ssl", "https", false),
          new Kind("_etcd-client", "http", false),
          new Kind("_etcd-ssl", "https", false),
          new Kind("_etcd", "http", false),
          new Kind("_etcd-server-ssl", "https", true),
          new Kind("_etcd-server", "http", true));

  private record Target(int priority, int weight, String host, int port) {}

  /** The records of the first service name that has any. Empty also if DNS does not respond. */
  Optional<Found> of(Domain domain) {
    var suffix = domain.suffix().map("-"::concat).orElse("");
    for (var kind : KINDS) {
      var name = "%s%s._tcp.%s".formatted(kind.name(), suffix, domain.name());
      var members =
          targets(name).stream()
              .sorted(
                  Comparator.comparingInt(Target::priority)
                      .thenComparing(Comparator.comparingInt(Target::weight).reversed()))
              .map(it -> URI.create("%s://%s:%d".formatted(kind.scheme(), it.host(), it.port())))
              .toList();
      if (!members.isEmpty()) {
        return Optional.of(new Found(members, kind.forPeers()));
      }
    }
    return Optional.empty();
  }

  @SuppressWarnings({
    "BanJNDI",
    "JdkObsolete"
  }) // DNS returns only strings, and JNDI requires a Hashtable.
  private List<Target> targets(String name) {
    var environment = new Hashtable<String, String>();
    environment.put("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
    environment.put("java.naming.provider.url", server);
    environment.put("com.sun.jndi.dns.timeout.initial", TIME_OUT_MS);
    environment.put("com.sun.jndi.dns.timeout.retries", TRIES);
    try {
      var directory = new InitialDirContext(environment);
      try {
        var records = directory.getAttributes(name, new String[] {"SRV"}).get("SRV");
        var found = new ArrayList<Target>();
        if (records != null) {
          for (var record : Collections.list(records.getAll())) {
            target(String.valueOf(record)).ifPresent(found::add);
          }
        }
        return List.copyOf(found);
      } finally {
        directory.close();
      }
    } catch (NamingException e) {
      return List.of();
    }
  }

  /** {@code 0 10 2379 etcd1.example.com.}: priority, weight, port, host. */
  private static Optional<Target> target(String record) {
    var parts = record.split(" ", -1);
    try {
      return Optional.of(
          new Target(
              Integer.parseInt(parts[0]),
              Integer.parseInt(parts[1]),
              parts[3].replaceFirst("\\.$", ""),
              Integer.parseInt(parts[2])));
    } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
