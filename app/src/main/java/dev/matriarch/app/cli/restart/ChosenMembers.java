package dev.matriarch.app.cli.restart;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/** Selects the members to which a command applies. */
public final class ChosenMembers {
  /** The values of {@code --role}, as in {@code patronictl}. */
  public enum Role {
    ANY,
    LEADER,
    PRIMARY,
    STANDBY_LEADER,
    REPLICA,
    STANDBY;

    /** Also accepts the spellings of Patroni 3, {@code master} and {@code standby-leader}. */
    public static Role parse(String word) {
      var name = word.toUpperCase(Locale.ROOT).replace('-', '_').replace("MASTER", "PRIMARY");
      return Stream.of(values())
          .filter(it -> it.name().equals(name))
          .findFirst()
          .orElseThrow(() ->
              new TypeConversionException(
                  "expected one of %s but was '%s'".formatted(List.of(values()), word)));
    }

    boolean has(Member member) {
      return switch (this) {
        case ANY -> true;
        case LEADER -> member.leads();
        case PRIMARY -> member.isPrimary();
        case STANDBY_LEADER -> member.isStandbyLeader();
        case REPLICA, STANDBY -> !member.leads();
      };
    }

    /** The {@code role} field for {@code POST /restart}; empty for any role. */
    public Optional<String> condition() {
      return switch (this) {
        case ANY -> Optional.empty();
        case LEADER, PRIMARY -> Optional.of("primary");
        case STANDBY_LEADER -> Optional.of("standby_leader");
        case REPLICA, STANDBY -> Optional.of("replica");
      };
    }
  }

  private ChosenMembers() {}

  /**
   * The named members, or by default all except witnesses. The leader comes last.
   *
   * @param words member names, optionally after the cluster name, as for {@code patronictl}
   * @throws CliFailure if a named member does not exist
   */
  public static List<Member> of(ClusterReport cluster, List<String> words, Role role) {
    return of(cluster, words, role, it -> !it.isWitness());
  }

  /** As {@link #of}, but includes witnesses, for commands that apply to agents. */
  public static List<Member> agents(ClusterReport cluster, List<String> words, Role role) {
    return of(cluster, words, role, _ -> true);
  }

  private static List<Member> of(
      ClusterReport cluster, List<String> words, Role role, Predicate<Member> unnamed) {
    var names = withoutScope(cluster, words);
    return cluster.members().stream()
        .filter(it -> names.isEmpty() ? unnamed.test(it) : names.contains(it.name()))
        .filter(role::has)
        .sorted(Comparator.comparing(Member::leads))
        .toList();
  }

  /**
   * As {@link #of}, for commands that must not default to all members.
   *
   * @throws CliFailure also if no member is named
   */
  public static List<Member> named(ClusterReport cluster, List<String> words) {
    var named = inGivenOrder(cluster, words);
    return of(cluster, words, Role.ANY, named::contains);
  }

  /** As {@link #named}, without moving the leader. */
  public static List<Member> inGivenOrder(ClusterReport cluster, List<String> words) {
    var names = withoutScope(cluster, words);
    if (names.isEmpty()) {
      throw new CliFailure("specify at least one member. Members: " + names(cluster.members()));
    }
    return names.stream().distinct().flatMap(it -> cluster.member(it).stream()).toList();
  }

  /**
   * As {@code patronictl} chooses. Unreachable members are left out, as their keys in etcd would
   * have expired, and a name that does not match is an error only if none does.
   *
   * @param eligible what the command requires of a member
   */
  public static List<Member> asPatroni(
      ClusterReport cluster,
      List<String> words,
      Role role,
      Predicate<Member> eligible,
      PrintWriter err) {
    // A first word that is not the cluster's name may be that of another cluster: never skip it.
    var names =
        !words.isEmpty() && words.getFirst().equals(cluster.scope())
            ? words.subList(1, words.size())
            : withoutScope(cluster, words);
    var chosen =
        cluster.members().stream()
            .filter(it -> !it.isUnreachable() && eligible.test(it) && role.has(it))
            .filter(it -> names.isEmpty() || names.contains(it.name()))
            .sorted(Comparator.comparing(Member::leads))
            .toList();
    var kind = role == Role.ANY ? "member" : role.name().toLowerCase(Locale.ROOT);
    if (chosen.isEmpty()) {
      throw new CliFailure(
          "no reachable %s %s"
              .formatted(kind, names.isEmpty() ? "in the cluster" : "among " + names));
    }
    names.stream()
        .filter(name -> chosen.stream().noneMatch(it -> it.name().equals(name)))
        .forEach(it -> err.println("warning: skipping %s: not a reachable %s".formatted(it, kind)));
    return chosen;
  }

  private static List<String> withoutScope(ClusterReport cluster, List<String> words) {
    var known = cluster.members().stream().map(Member::name).toList();
    var scope = cluster.scope();
    var hasScope = !words.isEmpty() && words.getFirst().equals(scope) && !known.contains(scope);
    var names = hasScope ? words.subList(1, words.size()) : words;
    for (var name : names) {
      if (!known.contains(name)) {
        throw new CliFailure(
            "member \"%s\" does not exist in cluster %s. Members: %s."
                .formatted(name, scope, String.join(", ", known)));
      }
    }
    return names;
  }

  public static String names(List<Member> members) {
    return members.stream().map(Member::name).collect(Collectors.joining(", "));
  }
}
