package dev.matriarch.postgres.conf;

import dev.matriarch.config.settings.Subnet;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One record of {@code pg_hba.conf} (PostgreSQL documentation, "The pg_hba.conf File").
 *
 * @param databases and {@code users}: the names as written, with their quotes
 * @param address with its mask as a second element, if that is a field of its own; empty for the
 *     Unix socket
 * @param authentication the method and its options
 */
record HbaRule(
    String type,
    List<String> databases,
    List<String> users,
    List<String> address,
    List<String> authentication) {
  private static final String NAME = "(?:\"[^\"]*+\"|[^\\s\",#]++)++";
  private static final Pattern NAMES = Pattern.compile(NAME);
  private static final Pattern FIELD = Pattern.compile("#.*|%1$s(?:,\\s*%1$s)*+".formatted(NAME));
  private static final Pattern QUOTED = Pattern.compile("\"((?:[^\"]|\"\")*+)\"");
  private static final Pattern CONTINUATION = Pattern.compile("\\\\\\r?\\n");
  private static final Pattern ZONE = Pattern.compile("%[^/]*");
  private static final Pattern MAPPED = Pattern.compile("(?i)^::ffff:");
  private static final Set<String> TCP_TYPES =
      Set.of("host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc");
  private static final Set<String> INCLUDES = Set.of("include", "include_if_exists", "include_dir");
  private static final Set<String> METHODS =
      Set.of(
          "trust",
          "reject",
          "scram-sha-256",
          "md5",
          "password",
          "gss",
          "sspi",
          "ident",
          "peer",
          "ldap",
          "radius",
          "cert",
          "pam",
          "bsd",
          "oauth");

  /** The type and method of an include directive, which may match and admit anything. */
  private static final String INCLUDE = "include";

  /** Groups, host names, patterns and other files cannot be evaluated without the server. */
  enum Match {
    NO,
    MAYBE,
    YES;

    static Match of(boolean matches) {
      return matches ? YES : NO;
    }
  }

  /**
   * A connection attempt.
   *
   * @param database empty for physical replication
   * @param from empty for the Unix socket
   * @param isLocal whether it comes from the server's own host
   */
  record Attempt(
      Optional<String> database,
      String user,
      Optional<InetAddress> from,
      boolean isLocal,
      boolean isEncrypted) {}

  /** The records of a file, without comments and with continuation lines joined. */
  static List<String> records(String text) {
    return CONTINUATION.matcher(text).replaceAll("").lines().filter(HbaRule::hasField).toList();
  }

  /** Empty if PostgreSQL would not accept the record. */
  static Optional<HbaRule> parse(String record) {
    var fields = fields(record);
    var type = unquoted(fields.getFirst());
    if (INCLUDES.contains(type) && fields.size() == 2) {
      return Optional.of(new HbaRule(INCLUDE, List.of(), List.of(), List.of(), List.of(INCLUDE)));
    }
    if (fields.size() < 4 || !(type.equals("local") || TCP_TYPES.contains(type))) {
      return Optional.empty();
    }
    var method = type.equals("local") ? 3 : literal(fields.get(3)).isPresent() ? 5 : 4;
    if (fields.size() <= method) {
      return Optional.empty();
    }
    return Optional.of(
            new HbaRule(
                type,
                names(fields.get(1)),
                names(fields.get(2)),
                fields.subList(3, method),
                fields.subList(method, fields.size())))
        .filter(it -> METHODS.contains(it.method()))
        .filter(it -> it.subnet().isPresent() || it.isSymbolic());
  }

  String method() {
    return unquoted(authentication.getFirst());
  }

  boolean isReject() {
    return method().equals("reject");
  }

  boolean isInclude() {
    return type.equals(INCLUDE);
  }

  boolean asksForPassword() {
    return Set.of("scram-sha-256", "md5", "password").contains(method());
  }

  boolean asksForCertificate() {
    return method().equals("cert") || hasOption("clientcert=(1|verify-.*)");
  }

  boolean hasOption(String pattern) {
    return authentication.stream().anyMatch(it -> unquoted(it).matches(pattern));
  }

  /** Whether it applies to TCP connections from other hosts. */
  boolean isRemote() {
    return TCP_TYPES.contains(type)
        && !Set.of("samehost", "localhost").contains(address.getFirst())
        && subnet().filter(it -> it.address().isLoopbackAddress()).isEmpty();
  }

  Match matches(Attempt attempt) {
    if (isInclude()) {
      return Match.MAYBE;
    }
    return Stream.of(
            Match.of(matchesType(attempt)),
            best(databases.stream().map(it -> matchesDatabase(it, attempt))),
            matchesUser(attempt.user()),
            attempt.from().map(it -> matchesAddress(it, attempt.isLocal())).orElse(Match.YES))
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  /** Whether it can match a connection of this role, whatever the database and address. */
  boolean mayConcern(String user) {
    return isInclude() || matchesUser(user) != Match.NO;
  }

  /** Whether it can match a connection from this other host, whatever the database and role. */
  boolean mayConcern(InetAddress from) {
    return isInclude() || matchesAddress(from, false) != Match.NO;
  }

  private Match matchesUser(String user) {
    return best(users.stream().map(it -> matchesUser(it, user)));
  }

  private boolean matchesType(Attempt attempt) {
    var isTcp = attempt.from().isPresent();
    return switch (type) {
      case "local" -> !isTcp;
      case "hostssl" -> isTcp && attempt.isEncrypted();
      case "hostnossl" -> isTcp && !attempt.isEncrypted();
      case "hostgssenc" -> false;
      default -> isTcp;
    };
  }

  private static Match matchesDatabase(String name, Attempt attempt) {
    if (name.startsWith("@")) {
      return Match.MAYBE;
    }
    if (attempt.database().isEmpty()) {
      return Match.of(name.equals("replication"));
    }
    var database = attempt.database().get();
    return switch (name) {
      case "all" -> Match.YES;
      case "sameuser" -> Match.of(database.equals(attempt.user()));
      case "samerole", "samegroup" -> database.equals(attempt.user()) ? Match.YES : Match.MAYBE;
      default -> matchesName(name, database);
    };
  }

  private static Match matchesUser(String name, String user) {
    if (name.equals("all") || name.equals("+" + user)) {
      return Match.YES;
    }
    return name.startsWith("+") || name.startsWith("@") ? Match.MAYBE : matchesName(name, user);
  }

  private static Match matchesName(String written, String name) {
    return unquoted(written).startsWith("/")
        ? Match.MAYBE
        : Match.of(unquoted(written).equals(name));
  }

  private Match matchesAddress(InetAddress from, boolean isLocal) {
    if (address.isEmpty()) {
      return Match.NO;
    }
    if (isSymbolic()) {
      return switch (address.getFirst()) {
        case "all" -> Match.YES;
        case "samehost" -> Match.of(isLocal || from.isLoopbackAddress());
        case "samenet" -> isLocal ? Match.YES : Match.MAYBE;
        case "localhost" -> from.isLoopbackAddress() ? Match.MAYBE : Match.NO;
        default -> Match.MAYBE;
      };
    }
    return Match.of(subnet().orElseThrow().contains(from));
  }

  /** Whether the address is absent, a keyword or a host name. */
  private boolean isSymbolic() {
    return address.isEmpty() || (address.size() == 1 && !address.getFirst().contains("/"));
  }

  Optional<Subnet> subnet() {
    if (address.size() == 2) {
      return literal(address.getFirst())
          .flatMap(it -> literal(address.getLast()).map(mask -> new Subnet(it, Subnet.bits(mask))));
    }
    return address.stream().findFirst().flatMap(it -> Subnet.parse(unquoted(it), HbaRule::literal));
  }

  /** Empty for a host name. Java would take an IPv4-mapped address for an IPv4 address. */
  static Optional<InetAddress> literal(String text) {
    // The usual case, which would cost an exception.
    if (text.contains("/")) {
      return Optional.empty();
    }
    try {
      var written = ZONE.matcher(unquoted(text)).replaceFirst("");
      return Optional.of(InetAddress.ofLiteral(MAPPED.matcher(written).replaceFirst("::fffe:")));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static Match best(Stream<Match> matches) {
    return matches.max(Comparator.naturalOrder()).orElse(Match.NO);
  }

  private static boolean hasField(String line) {
    var first = FIELD.matcher(line);
    return first.find() && line.charAt(first.start()) != '#';
  }

  private static List<String> fields(String record) {
    return FIELD
        .matcher(record)
        .results()
        .map(MatchResult::group)
        .filter(it -> !it.startsWith("#"))
        .toList();
  }

  private static List<String> names(String field) {
    return NAMES.matcher(field).results().map(MatchResult::group).toList();
  }

  static String unquoted(String name) {
    return name.contains("\"") ? QUOTED.matcher(name).replaceAll("$1").replace("\"\"", "\"") : name;
  }
}
