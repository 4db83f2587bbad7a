package dev.matriarch.protocol.settings;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a client would find on a member's running PostgreSQL, for the comparison with the leader.
 * The component names are part of the wire format.
 *
 * @param parameters a value that could be a secret is replaced by {@link #HIDDEN} and its hash
 * @param exempt the parameters that may differ on this member, and the keys of the files that
 *     depend on its role
 * @param memberAddresses those of all members, as this one resolves them
 * @param software the version of each extension, library and collation provider, and the missing
 *     locales of databases
 * @param maps the lines of {@code pg_ident.conf}; unknown before PostgreSQL 15
 */
public record ServerProfile(
    Map<String, String> parameters,
    Set<String> exempt,
    List<Rule> rules,
    Set<String> memberAddresses,
    Map<String, String> software,
    Optional<List<Rule>> maps) {
  public static final String HIDDEN = "#";

  /** Limits the size of the message. */
  public static final int RULES_MAX = 2000;

  /**
   * A rule of {@code pg_hba.conf} or {@code pg_ident.conf}.
   *
   * @param host its address if that is a single host's, or else an empty string
   */
  public record Rule(int line, String host, int hash) {}

  /** A sentence for each. A built-in parameter that only one minor version has is no difference. */
  public List<String> parameterDifferences(ServerProfile leader) {
    return differing(parameters, leader.parameters)
        .filter(it -> !mayDiffer(it, leader))
        .filter(it ->
            it.contains(".") || (parameters.containsKey(it) && leader.parameters.containsKey(it)))
        .map(it ->
            sentence(
                it,
                parameters.getOrDefault(it, "not set"),
                leader.parameters.getOrDefault(it, "not set")))
        .toList();
  }

  /** A sentence for each, by name. */
  public SortedMap<String, String> softwareDifferences(ServerProfile leader) {
    var found = new TreeMap<String, String>();
    differing(software, leader.software)
        .forEach(it ->
            found.put(
                it,
                sentence(
                    it,
                    software.getOrDefault(it, "missing"),
                    leader.software.getOrDefault(it, "missing"))));
    return found;
  }

  /** A sentence for each. The rules for a single member differ by design. */
  public List<String> ruleDifferences(ServerProfile leader) {
    if (mayDiffer(ServerKeys.HBA, leader)) {
      return List.of();
    }
    var own = sharedRules(leader);
    var theirs = leader.sharedRules(this);
    var found = lineDifferences(own, theirs);
    return found.isEmpty() && !hashes(own).equals(hashes(theirs))
        ? List.of("the lines are in another order")
        : found;
  }

  /** A sentence for each. The order of these lines has no effect. */
  public List<String> mapDifferences(ServerProfile leader) {
    return maps.filter(_ -> !mayDiffer(ServerKeys.IDENT, leader))
        .flatMap(own -> leader.maps.map(it -> lineDifferences(own, it)))
        .orElse(List.of());
  }

  private boolean mayDiffer(String name, ServerProfile leader) {
    return exempt.contains(name) || leader.exempt.contains(name);
  }

  private static List<String> lineDifferences(List<Rule> own, List<Rule> leaders) {
    return Stream.concat(
            linesOnlyIn(leaders, own).map("line %d of the leader's file is missing"::formatted),
            linesOnlyIn(own, leaders).map("line %d is not in the leader's file"::formatted))
        .toList();
  }

  /** The lower limit cuts two long lists at the same rule. */
  private List<Rule> sharedRules(ServerProfile other) {
    return rules.stream()
        .filter(it ->
            !memberAddresses.contains(it.host()) && !other.memberAddresses.contains(it.host()))
        .limit(RULES_MAX / 2)
        .toList();
  }

  private static Stream<Integer> linesOnlyIn(List<Rule> one, List<Rule> other) {
    var known = Set.copyOf(hashes(other));
    return one.stream().filter(it -> !known.contains(it.hash())).map(Rule::line);
  }

  private static List<Integer> hashes(List<Rule> rules) {
    return rules.stream().map(Rule::hash).distinct().toList();
  }

  private static Stream<String> differing(Map<String, String> one, Map<String, String> other) {
    return Stream.concat(one.keySet().stream(), other.keySet().stream())
        .distinct()
        .sorted()
        .filter(it -> !Objects.equals(one.get(it), other.get(it)));
  }

  private static String sentence(String name, String own, String leaders) {
    return own.startsWith(HIDDEN) || leaders.startsWith(HIDDEN)
        ? name + " has another value"
        : "%s is %s (leader: %s)".formatted(name, own, leaders);
  }
}
