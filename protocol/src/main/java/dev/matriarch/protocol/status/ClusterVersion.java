package dev.matriarch.protocol.status;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import java.util.Collection;
import java.util.Optional;

/** The major version of PostgreSQL that the cluster's data needs, whatever a host has installed. */
public final class ClusterVersion {
  private ClusterVersion() {}

  /**
   * The record has the version only after an upgrade or a restore. Until then it is that of any
   * server with the cluster's data. Empty if no agent reports such a server.
   */
  public static Optional<Integer> major(
      Optional<ClusterRecord> record, Collection<MemberStatus> members) {
    var identifier = record.flatMap(ClusterRecord::systemIdentifier);
    return record
        .flatMap(ClusterRecord::generation)
        .map(Generation::major)
        .or(() ->
            members.stream()
                .filter(it -> identifier.isPresent() && it.systemIdentifier().equals(identifier))
                .flatMap(it -> it.serverVersion().stream())
                .findFirst()
                .map(it -> it / 10_000));
  }

  public static Optional<Integer> major(NodeView view) {
    return major(view.record(), view.members().values());
  }
}
