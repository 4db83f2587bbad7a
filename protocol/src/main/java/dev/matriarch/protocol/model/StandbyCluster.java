package dev.matriarch.protocol.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The {@code standby_cluster} section: the source that this cluster replicates.
 *
 * @param hosts of the source; empty if its WAL comes from the archive only
 * @param slot on the source, which the operator creates
 * @param parameters recovery parameters, which every member uses
 * @param replicaMethods how the leader copies the source; empty: with {@code pg_basebackup}
 * @param streamName its {@code application_name}, under which every standby leader streams
 */
public record StandbyCluster(
    List<Endpoint> hosts,
    Optional<String> slot,
    SortedMap<String, String> parameters,
    List<String> replicaMethods,
    Optional<String> streamName) {
  public static final String KEY = "standby_cluster";

  /** As in Patroni, a section without any of these keys has no effect. */
  public static boolean isIn(Map<?, ?> config) {
    return config.get(KEY) instanceof Map<?, ?> section
        && Stream.of("host", "port", "restore_command")
            .map(section::get)
            .anyMatch(it -> it != null && !it.toString().isBlank());
  }

  /** Stands for the source where decisions name a member. It changes with the connection. */
  public NodeId id() {
    var place = hosts.isEmpty() ? "WAL archive" : "cluster at " + addresses();
    return new NodeId(
        "the source "
            + place
            + slot.map(" (slot %s)"::formatted).orElse("")
            + streamName.map(" as "::concat).orElse(""));
  }

  public String addresses() {
    return hosts.stream().map(Endpoint::format).collect(Collectors.joining(", "));
  }

  public boolean isDelayed() {
    return parameters.containsKey(Tags.DELAY);
  }

  public String nameOf(NodeId leader, String scope) {
    return streamName.orElseGet(() -> applicationName(leader, scope));
  }

  /**
   * The default name. The source must not mistake the standby leader for one of its own members.
   */
  public static String applicationName(NodeId member, String scope) {
    return member + "@" + scope;
  }
}
