package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Optional;

/**
 * The body of a leader's failsafe request.
 *
 * @param postgres the address of its PostgreSQL
 * @param slots the position from which each of its slots retains WAL, by name
 */
public record LeaderNote(
    NodeId name, Optional<Endpoint> postgres, String apiUrl, Map<String, Lsn> slots) {}
