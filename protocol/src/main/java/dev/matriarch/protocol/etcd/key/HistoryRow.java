package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.util.Optional;

/**
 * A row of Patroni's history key: the end of a timeline.
 *
 * @param timeline the timeline that ended
 * @param fork where the next timeline branched off
 * @param at ISO 8601 with zone
 * @param leader the member that started the next timeline
 */
public record HistoryRow(
    int timeline, Lsn fork, String reason, Optional<String> at, Optional<NodeId> leader) {}
