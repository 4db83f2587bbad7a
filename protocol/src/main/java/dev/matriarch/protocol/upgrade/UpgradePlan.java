package dev.matriarch.protocol.upgrade;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * What each member does in a major upgrade. Members that it does not name are cloned.
 *
 * @param id of the new generation of the data
 * @param suffix of the directories that the upgrade makes
 * @param owner the leader, which runs pg_upgrade
 * @param linked the standbys that link their table files into the new data
 * @param kept the standby whose old data stays usable
 */
public record UpgradePlan(
    long id,
    String suffix,
    int from,
    UpgradeRequest.Options options,
    NodeId owner,
    List<NodeId> linked,
    Optional<NodeId> kept) {

  public UpgradePlan {
    linked = List.copyOf(linked);
  }

  public int to() {
    return options.to();
  }

  /** How long a standby may take to link its files. The rest of the outage can end without it. */
  public Duration linkTimeout() {
    return Duration.ofSeconds(Math.max(30, options.maxOutageSeconds() / 2));
  }

  /** The ID as the REST API shows it. */
  public String name() {
    return HexFormat.of().toHexDigits(id);
  }

  /** Whether the record names the upgraded data. */
  public boolean isAccepted(NodeView view) {
    return view.record().flatMap(ClusterRecord::generation).filter(it -> it.id() == id).isPresent();
  }
}
