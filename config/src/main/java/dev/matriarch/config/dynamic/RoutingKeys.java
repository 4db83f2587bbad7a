package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.settings.RoutingSettings;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Reads {@code virtual_ip} and {@code pgbouncer}. A member's file has the same keys and rules. */
public final class RoutingKeys {
  /** The value of {@code pgbouncer.databases} with which nothing is pooled. */
  public static final String NO_DATABASES = "none";

  /** The value of {@code pgbouncer.pool_percent} that a new cluster gets. */
  public static final int NEW_POOL_PERCENT = 50;

  /** The rest is for direct connections and the agents. */
  private static final int POOL_PERCENT_MAX = 80;

  private static final Pattern SOCKET = Pattern.compile("[.]s[.]PGSQL[.][1-9][0-9]{0,4}");
  private static final Pattern OPTION =
      Pattern.compile("\\G\\s*(\\w+)\\s*=\\s*(?:'(?:[^']|'')*+'|[^\\s']+)(?=\\s|$)");
  private static final Set<String> RESERVED = Set.of("host", "port", "connect_query");

  private RoutingKeys() {}

  static RoutingSettings read(
      DynamicValues root, List<String> warnings, Map<String, String> unused) {
    var addresses =
        oneOrMore(
            root, "virtual_ip", "a unicast IP address, or a list of them", RoutingKeys::virtualIp);
    var section = root.object("pgbouncer");
    var sockets =
        oneOrMore(
            section,
            "socket",
            "a path such as /var/run/postgresql/.s.PGSQL.6432, or a list of them",
            RoutingKeys::socket);
    var databases = pooled(section, warnings);
    int percent =
        section
            .read(
                "pool_percent",
                "0",
                "a whole number from 0 to " + POOL_PERCENT_MAX,
                it -> Quantity.integer(it).filter(n -> n >= 0 && n <= POOL_PERCENT_MAX))
            .map(Math::toIntExact)
            .orElse(0);
    section.finish(Map.of(), unused);
    return new RoutingSettings(addresses, sockets, databases, percent);
  }

  /** A section without entries counts as unset, as it does for older agents. */
  private static Optional<SortedMap<String, String>> pooled(
      DynamicValues section, List<String> warnings) {
    if (NO_DATABASES.equals(section.values().get("databases"))) {
      section.known("databases", "section");
      return Optional.of(Collections.emptySortedMap());
    }
    return Optional.of(databases(section.object("databases"), warnings))
        .filter(it -> !it.isEmpty());
  }

  /** All items must be valid, and have different meanings. */
  private static List<String> oneOrMore(
      DynamicValues section, String key, String kind, Function<String, Optional<?>> meaning) {
    return section
        .<List<String>>read(
            key,
            "none",
            kind,
            value -> {
              List<?> items = value instanceof List<?> list ? list : List.of(value);
              var texts = items.stream().map(it -> "" + it).toList();
              var valid =
                  texts.stream().map(meaning).filter(Optional::isPresent).distinct().count();
              return valid == texts.size() ? Optional.of(texts) : Optional.empty();
            })
        .orElse(List.of());
  }

  private static SortedMap<String, String> databases(DynamicValues section, List<String> warnings) {
    var databases = new TreeMap<String, String>();
    section
        .values()
        .forEach((key, value) -> {
          var name = String.valueOf(key);
          var options = Objects.toString(value, "").strip();
          var problem =
              OPTION.matcher(options).results().anyMatch(it -> it.group(1).equals("password"))
                  ? Optional.of(
                      "Any client can read the dynamic configuration. Put entries with a password"
                          + " into the members' files.")
                  : databaseProblem(name, options);
          problem.ifPresentOrElse(
              it -> warnings.add("%s is ignored: %s".formatted(section.pathOf(name), it)),
              () -> databases.put(name, options));
        });
    return Collections.unmodifiableSortedMap(databases);
  }

  /**
   * Empty unless the keeper accepts it, which rejects the ranges that begin with zero or are above
   * multicast.
   */
  public static Optional<InetAddress> virtualIp(String text) {
    return ListenAddress.literal(text)
        .filter(it -> ListenAddress.isUnicast(it) && !it.isLinkLocalAddress())
        .filter(_ -> text.matches("[\\p{XDigit}.:]+") && !text.matches("[0:].*|2[45]\\d\\..*"));
  }

  /**
   * Whether PostgreSQL listens on the matching wildcard. Listing the virtual IP does not work: it
   * is not assigned when PostgreSQL starts.
   */
  public static boolean covers(List<String> listening, String address) {
    return listening.contains("*") || listening.contains(address.contains(":") ? "::" : "0.0.0.0");
  }

  /** Why a member cannot have this address. */
  public static Optional<String> clash(RoutingSettings routing, String host) {
    return routing.virtualIps().stream()
        .filter(it -> ListenAddress.literal(it).equals(ListenAddress.literal(host)))
        .findFirst()
        .map("%s is the virtual IP address. Specify the member's own address."::formatted);
  }

  private static Optional<Path> socket(String text) {
    return Optional.of(text)
        .filter(it -> it.matches("[\\w./@+-]{1,107}"))
        .map(it -> Path.of(it).normalize())
        .filter(it -> isSocket(it) && port(it) <= 65_535);
  }

  public static boolean isSocket(Path path) {
    return path.isAbsolute() && SOCKET.matcher("" + path.getFileName()).matches();
  }

  /** The port in the name of a valid socket. */
  public static int port(Path socket) {
    return Integer.parseInt(socket.toString().replaceFirst("(?s).*\\.", ""));
  }

  /** How to correct an entry of {@code pgbouncer.databases}; empty if it is valid. */
  public static Optional<String> databaseProblem(String name, String options) {
    if (name.isEmpty() || (name + options).chars().anyMatch(Character::isISOControl)) {
      return Optional.of("Specify a database name and its options on one line.");
    }
    if (name.equals("pgbouncer")) {
      return Optional.of("Choose another name. This one is PgBouncer's console.");
    }
    var found = OPTION.matcher(options).results().toList();
    if ((found.isEmpty() ? 0 : found.getLast().end()) < options.length()) {
      return Optional.of("Specify options as in pgbouncer.ini, such as 'dbname=app pool_size=20'.");
    }
    return found.stream()
        .map(it -> it.group(1))
        .filter(RESERVED::contains)
        .findFirst()
        .map("Remove %s. The agent sets host, port and connect_query."::formatted);
  }

  /** The value of an option of an entry. As in PgBouncer, the last one applies. */
  static Optional<String> option(String options, String name) {
    return OPTION
        .matcher(options)
        .results()
        .filter(it -> it.group(1).equals(name))
        .map(it -> it.group().replaceFirst(".*?=", "").strip())
        .map(it -> it.matches("'.*'") ? it.substring(1, it.length() - 1).replace("''", "'") : it)
        .reduce((_, last) -> last);
  }

  /** The server's database for each entry; for {@code *} only if it names one. */
  public static SortedMap<String, String> targets(SortedMap<String, String> databases) {
    var targets = new TreeMap<String, String>();
    databases.forEach((name, options) -> targets.put(name, option(options, "dbname").orElse(name)));
    targets.remove("*", "*");
    return targets;
  }
}
