package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Optional;

/**
 * What a leader says of itself when it asks the others to wait for another lease.
 *
 * @param postgres where its PostgreSQL is reached
 * @param apiUrl the address of its REST API
 * @param slots the position from which each of its slots keeps WAL, by the slot's name
 */
public record LeaderNote(
    NodeId name, Optional<Endpoint> postgres, String apiUrl, Map<String, Lsn> slots) {}
