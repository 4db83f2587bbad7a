package dev.matriarch.postgres.conf;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the {@code pg_hba} lines for single members follow a change of the members' hosts. A new
 * host gets the lines of the hosts that leave, and those that most members have. The lines of a
 * host that leaves are removed, except for a {@code reject} that singles it out.
 */
public final class MemberHba {
  /** A line for one host, and what it says apart from the address. */
  private record Line(String host, String subject, String authentication, HbaRule rule) {
    static Optional<Line> parse(String text) {
      return Optional.of(HbaRule.records(text))
          .filter(it -> it.size() == 1)
          .flatMap(it -> HbaRule.parse(it.getFirst()))
          .filter(HbaRule::isRemote)
          .map(it ->
              new Line(
                  normalized(String.join(" ", it.address())),
                  String.join(
                      " ",
                      it.type(),
                      String.join(",", it.databases()),
                      String.join(",", it.users())),
                  String.join(" ", it.authentication()),
                  it));
    }

    String at(String address) {
      return String.join(" ", subject, address, authentication);
    }

    String kind() {
      return at("");
    }
  }

  private MemberHba() {}

  /** The address fields for a host; none for loopback, or if its name cannot be resolved. */
  public static List<String> addresses(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host))
          .filter(it -> !it.isLoopbackAddress())
          .map(it ->
              (HbaRule.literal(host).isPresent() ? host : it.getHostAddress())
                  + "/"
                  + it.getAddress().length * Byte.SIZE)
          .toList();
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  /**
   * The lines after the change. Those for networks and other hosts stay as they are.
   *
   * @param before the address fields of the members with PostgreSQL, as is {@code after}
   */
  public static List<String> follow(
      List<String> lines, Collection<String> before, Collection<String> after) {
    var old = normalized(before);
    var current = normalized(after);
    var arriving = after.stream().filter(it -> !old.contains(normalized(it))).toList();
    var hostsByKind = hostsByKind(lines);
    var common = new HashSet<String>();
    hostsByKind.forEach((kind, hosts) -> {
      if (hosts.stream().filter(old::contains).count() * 2 > old.size()) {
        common.add(kind);
      }
    });

    // The first match wins, so a line that moves keeps its place.
    var moved = new ArrayList<String>();
    for (var text : lines) {
      Line.parse(text)
          .filter(it -> old.contains(it.host()) && !current.contains(it.host()))
          .filter(it -> !it.rule().isReject() || common.contains(it.kind()))
          .ifPresentOrElse(
              it -> moved.addAll(copies(it, arriving, hostsByKind)), () -> moved.add(text));
    }
    var result = new ArrayList<String>();
    for (var text : moved.reversed()) {
      Line.parse(text)
          .filter(it -> old.contains(it.host()) && common.contains(it.kind()))
          .ifPresent(it -> result.addAll(0, copies(it, arriving, hostsByKind)));
      result.addFirst(text);
    }
    return List.copyOf(result);
  }

  /**
   * The other single hosts that have the lines of a member: those that all {@code members} and no
   * network have, among them one for replication. Such a host is or was a member, or belongs to a
   * standby cluster.
   */
  public static List<String> lookalikes(List<String> lines, Collection<String> members) {
    var known = normalized(members);
    var hostsByKind = hostsByKind(lines);
    var ofMembers =
        lines.stream()
            .flatMap(it -> Line.parse(it).stream())
            .filter(it -> known.contains(it.host()) && !it.rule().isReject())
            .filter(it -> hostsByKind.getOrDefault(it.kind(), Set.of()).containsAll(known))
            .filter(it ->
                hostsByKind.getOrDefault(it.kind(), Set.of()).stream()
                    .allMatch(host -> HbaRule.literal(host).isPresent()))
            .toList();
    if (ofMembers.stream().noneMatch(it -> it.rule().databases().contains("replication"))) {
      return List.of();
    }
    var hosts = new TreeSet<String>();
    hostsByKind.values().forEach(hosts::addAll);
    ofMembers.forEach(it -> hosts.retainAll(hostsByKind.getOrDefault(it.kind(), Set.of())));
    hosts.removeAll(known);
    return List.copyOf(hosts);
  }

  /** Whether a line is for one of these address fields. */
  public static boolean mentions(List<String> lines, Collection<String> addresses) {
    var hosts = normalized(addresses);
    return lines.stream()
        .flatMap(it -> Line.parse(it).stream())
        .anyMatch(it -> hosts.contains(it.host()));
  }

  /** Whether the line admits a host without a password or certificate. */
  public static boolean trustsHost(String line) {
    return Line.parse(line)
        .map(Line::rule)
        .filter(it -> Set.of("trust", "ident", "peer").contains(it.method()))
        .filter(it -> !it.asksForCertificate())
        .isPresent();
  }

  private static Map<String, Set<String>> hostsByKind(List<String> lines) {
    var hostsByKind = new HashMap<String, Set<String>>();
    lines.stream()
        .flatMap(it -> Line.parse(it).stream())
        .forEach(it -> hostsByKind.computeIfAbsent(it.kind(), _ -> new HashSet<>()).add(it.host()));
    return hostsByKind;
  }

  /** For those of the addresses that lack such a line. They are noted in {@code hostsByKind}. */
  private static List<String> copies(
      Line line, List<String> addresses, Map<String, Set<String>> hostsByKind) {
    var copies = new ArrayList<String>();
    for (var address : addresses) {
      if (hostsByKind.computeIfAbsent(line.kind(), _ -> new HashSet<>()).add(normalized(address))) {
        copies.add(line.at(address));
      }
    }
    return copies;
  }

  private static Set<String> normalized(Collection<String> addresses) {
    return addresses.stream().map(MemberHba::normalized).collect(Collectors.toSet());
  }

  /** One text for all spellings of a single host's address. */
  public static String normalized(String address) {
    var mask = address.contains(":") ? "/128| (?i:ffff:?){8}" : "/32| 255.255.255.255";
    return HbaRule.literal(address.replaceFirst("(%s)$".formatted(mask), ""))
        .map(InetAddress::getHostAddress)
        .orElse(address);
  }
}
