package dev.matriarch.http.exchange;

import dev.matriarch.protocol.model.NodeId;
import java.time.Instant;
import java.util.Optional;

/**
 * Who answers; known before there is anything to tell.
 *
 * @param version of the agent, {@code 1.2.3}
 * @param scope the cluster's name
 * @param started when this agent process started
 */
public record Identity(String version, String scope, NodeId name, Optional<Instant> started) {
  public Identity(String version, String scope, NodeId name) {
    this(version, scope, name, Optional.empty());
  }
}
