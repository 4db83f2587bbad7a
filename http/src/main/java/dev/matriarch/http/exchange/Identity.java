package dev.matriarch.http.exchange;

import dev.matriarch.protocol.model.NodeId;
import java.time.Instant;
import java.util.Optional;

/**
 * Identifies the responding agent. It is available before the first observation of PostgreSQL.
 *
 * @param version the agent's version, such as {@code 1.2.3}
 * @param scope the cluster name
 * @param started when this agent process started
 */
public record Identity(String version, String scope, NodeId name, Optional<Instant> started) {
  public Identity(String version, String scope, NodeId name) {
    this(version, scope, name, Optional.empty());
  }
}
