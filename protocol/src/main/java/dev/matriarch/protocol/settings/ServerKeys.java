package dev.matriarch.protocol.settings;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The keys of {@code postgresql} for one role, and {@code pg_ident} and {@code pg_hosts}. Each of
 * them in a member's file replaces that of the dynamic configuration as a whole.
 *
 * @param parameters by key, such as {@code parameters_primary}
 * @param lines by key, such as {@code pg_hba_replica}; an empty list leaves the file as it is
 */
public record ServerKeys(
    Map<String, Map<String, String>> parameters, Map<String, List<String>> lines) {
  public static final ServerKeys NONE = new ServerKeys(Map.of(), Map.of());

  public static final String PARAMETERS = "parameters";
  public static final String HBA = "pg_hba";
  public static final String IDENT = "pg_ident";
  public static final String HOSTS = "pg_hosts";

  /** The variants of these keys for all roles. */
  public static List<String> byRole(String... general) {
    return Stream.of(general)
        .flatMap(key -> Stream.of(SettingsRole.values()).map(it -> it.key(key)))
        .toList();
  }

  /** These keys of a member's file, and those of the dynamic configuration that it lacks. */
  public ServerKeys over(ServerKeys dynamic) {
    var allParameters = new TreeMap<>(dynamic.parameters);
    allParameters.putAll(parameters);
    var allLines = new TreeMap<>(dynamic.lines);
    allLines.putAll(lines);
    return new ServerKeys(allParameters, allLines);
  }

  /** The keys that are set for a role. */
  public List<String> roleKeys() {
    return Stream.concat(parameters.keySet().stream(), lines.keySet().stream())
        .filter(it -> !it.equals(IDENT) && !it.equals(HOSTS))
        .sorted()
        .toList();
  }

  /** The parameters that any role sets. */
  public Set<String> parameterNames() {
    return parameters.values().stream()
        .flatMap(it -> it.keySet().stream())
        .collect(Collectors.toSet());
  }

  public boolean dependsOnRole(String file) {
    return byRole(file).stream().anyMatch(lines::containsKey);
  }

  public List<String> linesOf(String key) {
    return lines.getOrDefault(key, List.of());
  }
}
