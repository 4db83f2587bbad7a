package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * A member's response to a candidate's {@code GET /patroni}.
 *
 * @param primary whether its PostgreSQL accepts writes
 * @param running whether it considers itself able to become the leader
 * @param position the end of its WAL, if known
 * @param fenced whether it receives no WAL until there is a new leader; never true for Patroni
 * @param systemIdentifier of its data, if reported
 * @param continuity unknown for Patroni
 */
@RecordBuilder
public record PeerAnswer(
    boolean primary,
    boolean running,
    Optional<Position> position,
    Tags tags,
    boolean fenced,
    Optional<String> systemIdentifier,
    Continuity continuity)
    implements PeerAnswerBuilder.With {

  /**
   * Disregards the WAL of a member whose data belongs to another cluster.
   *
   * @param cluster this cluster's system identifier; absent before the bootstrap
   */
  public PeerAnswer within(Optional<String> cluster) {
    var isForeign =
        cluster.isPresent() && systemIdentifier.isPresent() && !cluster.equals(systemIdentifier);
    return isForeign
        ? with().running(false).position(Optional.empty()).fenced(false).build()
        : this;
  }

  /** The same response from a member that cannot become the leader. */
  public PeerAnswer unable() {
    return withRunning(false);
  }
}
