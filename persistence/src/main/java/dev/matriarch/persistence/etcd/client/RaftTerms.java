package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Optional;

/**
 * Rejects responses from another etcd cluster than the first one seen, and from an outdated Raft
 * term. A partitioned etcd member keeps answering some requests as if nothing had happened.
 */
final class RaftTerms {
  @GuardedBy("this")
  private Optional<String> cluster = Optional.empty();

  @GuardedBy("this")
  private long newest;

  @GuardedBy("this")
  private boolean restored;

  /** The highest term that has been seen. */
  synchronized long newest() {
    return newest;
  }

  /**
   * Takes note of a linearizable read. A member that is cut off cannot answer one, so a term below
   * one that was seen before means that etcd was restored: it keeps its cluster ID then.
   *
   * @param before {@link #newest} when the read was sent
   */
  synchronized void read(JsonNode header, long before) {
    restored = header.path("raft_term").asLong() < before;
  }

  /**
   * Checks and records the cluster ID and the term of a response.
   *
   * @param header missing in a response that contains no keys
   * @return why the response must be ignored, if so
   */
  synchronized Optional<String> objection(JsonNode header) {
    var from = header.path("cluster_id").asText("");
    if (from.isEmpty()) {
      return Optional.empty();
    }
    if (cluster.isPresent() && !cluster.get().equals(from)) {
      return Optional.of(
          ("it belongs to a different etcd cluster than the one this agent has been using. Correct"
              + " the etcd3 section, or restart the agent if etcd was recreated or restored."));
    }
    var epoch = header.path("raft_term").asLong();
    if (epoch < newest && restored) {
      return Optional.of(
          ("it was restored from a backup or recreated (its term is %d, and was %d). Restart"
                  + " all agents of this cluster.")
              .formatted(epoch, newest));
    }
    if (epoch < newest) {
      return Optional.of(
          "it is partitioned from the other etcd members: its term is %d, and the newest is %d"
              .formatted(epoch, newest));
    }
    cluster = Optional.of(from);
    newest = epoch;
    return Optional.empty();
  }
}
