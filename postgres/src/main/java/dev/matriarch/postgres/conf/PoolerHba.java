package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.settings.Subnet;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * PgBouncer's {@code auth_hba_file}, which admits a client only if {@code pg_hba.conf} would admit
 * it with a password.
 *
 * <p>PgBouncer skips lines that it does not understand, so only the syntax of 1.18 is written. What
 * that cannot express matches no client in a line that admits, and every client in any other line.
 */
public record PoolerHba(List<String> lines, List<Gap> gaps) {
  private static final String PASSWORD = "scram-sha-256";
  private static final String REJECT = "reject";
  private static final String ALL = "all";

  /** PostgreSQL truncates longer names before it compares them, and PgBouncer does not. */
  private static final int NAME_BYTES_MAX = 63;

  private static final List<Subnet> ANYWHERE =
      List.of(
          Subnet.of(InetAddress.ofLiteral("0.0.0.0"), 0),
          Subnet.of(InetAddress.ofLiteral("::"), 0));

  /** {@link #admits} is asked for each connected client. */
  private static final LastResult<List<String>, List<HbaRule>> PARSED =
      new LastResult<>(all -> all.stream().flatMap(it -> HbaRule.parse(it).stream()).toList());

  /**
   * A line with which PgBouncer refuses clients that PostgreSQL admits.
   *
   * @param text for operators, without the line's options, which can contain passwords
   * @param affectsPasswords whether it concerns clients that need only their password
   */
  public record Gap(String text, boolean affectsPasswords) {}

  /** One field of a line: what can be expressed, and what cannot. */
  private record Field(List<String> known, List<String> unknown) {
    List<String> values(boolean admits, List<String> all) {
      return admits || unknown.isEmpty() ? known : all;
    }
  }

  /**
   * Derives the rules.
   *
   * @param interfaces this host's, for {@code samehost} and {@code samenet}
   * @param barred roles that are always refused
   * @param targets for each of PgBouncer's entries, the server's database; {@code *} only if it has
   *     a fixed one
   */
  public static PoolerHba of(
      String pgHba,
      List<Subnet> interfaces,
      List<String> barred,
      SortedMap<String, String> targets) {
    var rules = new ArrayList<HbaRule>();
    var gaps = new ArrayList<Gap>();
    var barredNames = barred.stream().map(PoolerHba::quoted).toList();
    for (var record : HbaRule.records(pgHba)) {
      var rule = HbaRule.parse(record).filter(it -> !it.isInclude());
      if (rule.isEmpty()) {
        gaps.add(
            new Gap(
                "pg_hba has an include directive or an invalid line, so PgBouncer refuses all"
                    + " clients that no earlier line admits",
                true));
        break;
      }
      if (!rule.get().type().equals("hostgssenc")
          && !rule.get().databases().equals(List.of("replication"))) {
        rules.addAll(translated(rule.get(), interfaces, barredNames, gaps));
      }
    }
    var lines = new ArrayList<>(refusing(ALL, barredNames));
    // PgBouncer compares the name that the client gives. That of the fallback entry goes last.
    targets.forEach((name, target) -> {
      if (!name.equals("*") && (!name.equals(target) || targets.containsKey("*"))) {
        lines.addAll(ofAlias(quoted(name), target, rules));
      }
    });
    Optional.ofNullable(targets.get("*")).ifPresent(it -> lines.addAll(ofAlias(ALL, it, rules)));
    rules.forEach(it -> lines.add(line(it, it.databases(), it.users())));
    return new PoolerHba(lines.stream().distinct().toList(), List.copyOf(gaps));
  }

  /**
   * Whether PgBouncer asks this client for its password.
   *
   * @param from empty for the Unix socket
   */
  public boolean admits(
      String database, String user, Optional<InetAddress> from, boolean isEncrypted) {
    var attempt = new HbaRule.Attempt(Optional.of(database), user, from, false, isEncrypted);
    return PARSED.of(lines).stream()
        .filter(it -> it.matches(attempt) == HbaRule.Match.YES)
        .findFirst()
        .filter(it -> !it.isReject())
        .isPresent();
  }

  /** Whether a line of {@code pg_hba.conf} names one of two roles, and not the other. */
  public static boolean distinguishes(String pgHba, String one, String other) {
    return HbaRule.records(pgHba).stream()
        .flatMap(it -> HbaRule.parse(it).stream())
        .map(it -> it.users().stream().map(HbaRule::unquoted).toList())
        .anyMatch(it -> it.contains(one) != it.contains(other));
  }

  /** Even {@code trust} needs the password, with which PgBouncer logs in to the server. */
  private static List<HbaRule> translated(
      HbaRule rule, List<Subnet> interfaces, List<String> barred, List<Gap> gaps) {
    var admits =
        (rule.asksForPassword() || rule.method().equals("trust"))
            && rule.authentication().size() == 1;
    var databases =
        names(
            rule.databases().stream().filter(it -> !it.equals("replication")).toList(),
            "all|sameuser",
            "samerole|samegroup|@.*");
    var users = names(rule.users(), ALL, "[+@].*");
    if (users.unknown().isEmpty() && barred.containsAll(users.known())) {
      return List.of();
    }
    var addresses = addresses(rule, interfaces);
    var unknown =
        Stream.of(databases, users, addresses).flatMap(it -> it.unknown().stream()).toList();
    var shown = line(rule, rule.databases(), rule.users());
    if (!unknown.isEmpty()) {
      gaps.add(
          new Gap(
              "PgBouncer cannot evaluate %s in the pg_hba line \"%s\", so it %s"
                  .formatted(
                      String.join(", ", unknown),
                      shown,
                      admits
                          ? "admits no client by it"
                          : "refuses every client that the line might match"),
              true));
    } else if (!admits && !rule.isReject() && !rule.address().isEmpty()) {
      gaps.add(
          new Gap(
              "PgBouncer checks only passwords, so it refuses the clients of the pg_hba line \"%s\""
                  .formatted(shown),
              false));
    }
    return addresses.values(admits, texts(ANYWHERE.stream())).stream()
        .map(it ->
            new HbaRule(
                rule.type().replace("nogssenc", ""),
                databases.values(admits, List.of(ALL)),
                users.values(admits, List.of(ALL)),
                List.of(it),
                List.of(admits ? PASSWORD : REJECT)))
        .filter(it -> !it.databases().isEmpty() && !it.users().isEmpty())
        .toList();
  }

  private static Field names(List<String> written, String keywords, String unsupported) {
    var known = new ArrayList<String>();
    var unknown = new ArrayList<String>();
    for (var it : written) {
      var name = HbaRule.unquoted(it);
      var isPartlyQuoted = !it.equals(name) && !it.equals(quoted(name));
      if (it.matches(unsupported)
          || isPartlyQuoted
          || name.startsWith("/")
          || name.contains("\ufffd")
          || name.getBytes(UTF_8).length >= NAME_BYTES_MAX) {
        unknown.add(it);
      } else {
        known.add(it.matches(keywords) ? it : quoted(name));
      }
    }
    return new Field(known, unknown);
  }

  private static Field addresses(HbaRule rule, List<Subnet> interfaces) {
    if (rule.address().isEmpty()) {
      return new Field(List.of(""), List.of());
    }
    var written = rule.address().getFirst();
    var subnets =
        texts(
            switch (written) {
              case ALL -> ANYWHERE.stream();
              case "samehost" -> interfaces.stream().map(it -> Subnet.only(it.address()));
              // A virtual IP address that comes or goes then changes nothing.
              case "samenet" ->
                  interfaces.stream().filter(it -> interfaces.stream().noneMatch(it::isInside));
              // The C library reads a leading zero as octal, and Java does not.
              default ->
                  rule
                      .subnet()
                      .filter(_ ->
                          rule.address().stream().noneMatch(it -> it.matches("(\"?|.*\\.)0\\d.*")))
                      .stream();
            });
    return new Field(subnets, subnets.isEmpty() ? List.of(written) : List.of());
  }

  private static List<String> ofAlias(String alias, String target, List<HbaRule> rules) {
    var name = quoted(target);
    var lines = new ArrayList<String>();
    for (var rule : rules) {
      if (rule.databases().contains(ALL) || rule.databases().contains(name)) {
        lines.add(line(rule, List.of(alias), rule.users()));
      } else if (rule.databases().contains("sameuser")
          && (rule.users().contains(ALL) || rule.users().contains(name))) {
        lines.add(line(rule, List.of(alias), List.of(name)));
      }
    }
    lines.addAll(refusing(alias, List.of(ALL)));
    return lines;
  }

  private static List<String> refusing(String database, List<String> users) {
    var who = database + " " + String.join(",", users);
    return Stream.concat(
            Stream.of("local " + who),
            ANYWHERE.stream().map(it -> "host %s %s".formatted(who, it.text())))
        .map(it -> it + " " + REJECT)
        .toList();
  }

  private static String line(HbaRule rule, List<String> databases, List<String> users) {
    return Stream.of(
            rule.type(),
            String.join(",", databases),
            String.join(",", users),
            String.join(" ", rule.address()),
            rule.method())
        .filter(it -> !it.isEmpty())
        .collect(Collectors.joining(" "));
  }

  private static List<String> texts(Stream<Subnet> subnets) {
    return subnets.map(Subnet::text).sorted().toList();
  }

  private static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }
}
