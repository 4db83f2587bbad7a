package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.sync.IncarnationName;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * A member as it is given on the command line. Name and host are safe in paths, in {@code
 * haproxy.cfg} and in the configuration of openssl.
 *
 * @param host a host name or an IP address, without brackets
 */
public record Member(String name, String host, boolean isWitness) {
  private static final Pattern NAME =
      Pattern.compile("[A-Za-z][A-Za-z0-9_-]{0,%d}".formatted(IncarnationName.NODE_MAX - 1));
  private static final Pattern HOST_NAME =
      Pattern.compile(
          "(?=.{1,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?");

  /**
   * The members of one cluster, each written as {@code [NAME=]HOST}.
   *
   * @throws CliFailure if one is not valid, or two conflict
   */
  public static List<Member> parseAll(List<String> withPostgres, List<String> witnesses) {
    var members = new ArrayList<Member>();
    withPostgres.forEach(it -> members.add(parse(it, members.size() + 1, false)));
    witnesses.forEach(it -> members.add(parse(it, members.size() + 1, true)));
    requireDistinct(members);
    return List.copyOf(members);
  }

  public static void requireDistinct(List<Member> members) {
    requireDistinct(
        members,
        it -> SlotNames.of(new NodeId(it.name)),
        "have the same name, apart from case, - and _. Name them with NAME=HOST.");
    requireDistinct(
        members,
        it -> it.address().map(InetAddress::getHostAddress).orElse(it.host),
        "are on the same host. Each member needs its own.");
    if (members.stream()
            .filter(it -> it.address().isPresent())
            .map(Member::isIpv6)
            .distinct()
            .count()
        > 1) {
      throw new CliFailure("the members mix IPv4 and IPv6 addresses. Use one kind, or host names.");
    }
  }

  private static void requireDistinct(
      List<Member> members, Function<Member, String> key, String conflict) {
    var seen = new HashMap<String, Member>();
    for (var member : members) {
      var other = seen.put(key.apply(member), member);
      if (other != null) {
        throw new CliFailure("%s and %s %s".formatted(other, member, conflict));
      }
    }
  }

  /**
   * Reads {@code [NAME=]HOST}.
   *
   * @param number is used in the default name of a member given only by address
   */
  public static Member parse(String text, int number, boolean isWitness) {
    var equals = text.indexOf('=');
    var host = text.substring(equals + 1).toLowerCase(Locale.ROOT).replaceFirst("^\\[(.*)]$", "$1");
    var address = ListenAddress.literal(host);
    if (address.isEmpty() && !HOST_NAME.matcher(host).matches()) {
      throw new CliFailure(
          "\"%s\" is not a host name or an IP address. Use NAME=HOST or HOST, without a port."
              .formatted(text));
    }
    if (ListenAddress.isLoopback(host) || !address.map(ListenAddress::isUnicast).orElse(true)) {
      throw new CliFailure(
          "other hosts cannot connect to \"%s\". Use the member's address in their network."
              .formatted(host));
    }
    var derived =
        Optional.of(host.replaceFirst("\\..*", "")).filter(it -> NAME.matcher(it).matches());
    var name = equals < 0 ? derived.orElse("node" + number) : text.substring(0, equals);
    return new Member(validName("member", name), host, isWitness);
  }

  /**
   * Returns the name, and fails unless it is valid.
   *
   * @param kind "member" or "cluster"
   */
  public static String validName(String kind, String name) {
    if (!NAME.matcher(name).matches()) {
      throw new CliFailure(
          ("\"%s\" is not a valid %s name. Begin with a letter, and use at most %d letters, digits,"
                  + " - and _.")
              .formatted(name, kind, IncarnationName.NODE_MAX));
    }
    return name;
  }

  /** Empty for a host name. */
  public Optional<InetAddress> address() {
    return ListenAddress.literal(host);
  }

  public boolean isIpv6() {
    return host.contains(":");
  }

  public String at(int port) {
    return new Endpoint(host, port).format();
  }

  @Override
  public String toString() {
    return name + "=" + host;
  }
}
