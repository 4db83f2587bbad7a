package dev.matriarch.protocol.settings;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Whether a member sorts text as the cluster's indexes need it. It does if it agrees with the last
 * leader, or with the versions that the catalog has recorded. Neither suffices alone: the leader
 * may be the one that has changed, and the catalog stays behind when all members have.
 *
 * <p>The maps have the names of {@link ServerProfile#software}. The component names are stored.
 *
 * @param own the version of each provider, and the databases' locales that are {@link #MISSING}
 * @param leader the same of the last leader; empty if it has never been asked
 * @param harmless the own versions that differ from the leader's, but that the catalog has recorded
 *     for all collations in use
 */
public record Collations(
    Map<String, String> own, Optional<Map<String, String>> leader, Map<String, String> harmless) {
  public static final String LIBC = "the collation version of the C library";
  public static final String ICU = "the collation version of ICU";
  public static final List<String> PROVIDERS = List.of(LIBC, ICU);

  /** Followed by the name. */
  public static final String LOCALE = "the locale ";

  public static final String MISSING = "missing";
  public static final Collations UNKNOWN = new Collations(Map.of(), Optional.empty(), Map.of());

  public Collations withOwn(Map<String, String> software) {
    return new Collations(relevant(software), leader, harmless);
  }

  public Collations withLeader(Map<String, String> software) {
    return new Collations(own, Optional.of(relevant(software)), harmless);
  }

  /**
   * Finds the harmless differences.
   *
   * @param unrecorded the providers of collations in use for which the catalog has another version
   *     than this member, or none
   */
  public Collations withCatalog(Set<String> unrecorded) {
    var found = differences();
    found.keySet().removeIf(it -> !PROVIDERS.contains(it) || unrecorded.contains(it));
    return new Collations(own, leader, found);
  }

  /** The own entries that are not the last leader's. */
  public SortedMap<String, String> differences() {
    var found = new TreeMap<>(own);
    found.entrySet().removeIf(it -> leader.isEmpty() || it.getValue().equals(leaders(it.getKey())));
    return found;
  }

  /** A difference counts until the catalog has shown that it is harmless. */
  public Optional<String> fault() {
    return differences().entrySet().stream()
        .filter(it -> !it.getValue().equals(harmless.get(it.getKey())))
        .findFirst()
        .map(it ->
            "%s is %s (last leader: %s), so it serves no reads, and only an operator can promote it"
                .formatted(it.getKey(), it.getValue(), leaders(it.getKey())));
  }

  private String leaders(String name) {
    return leader.orElseThrow().getOrDefault(name, "installed");
  }

  private static Map<String, String> relevant(Map<String, String> software) {
    var found = new HashMap<>(software);
    found.keySet().removeIf(it -> !it.startsWith(LOCALE));
    PROVIDERS.forEach(it -> found.put(it, software.getOrDefault(it, MISSING)));
    return Map.copyOf(found);
  }
}
