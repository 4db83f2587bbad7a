package dev.matriarch.protocol.election.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.util.Comparator;
import java.util.Optional;

/**
 * The facts by which candidates are ranked. Sent between agents.
 *
 * @param able whether the node is eligible to be the leader
 * @param hasData whether it has PostgreSQL data of any cluster; empty if not inspected yet
 * @param primary whether its PostgreSQL is running as a primary
 * @param position the end of its WAL; empty if unknown or without data
 * @param priority its {@code failover_priority}; the higher one wins among equal positions
 * @param receives whether it is still receiving WAL, so that the position is only a sample
 * @param onLeadersSite goes before the priority, so that the primary stays on its site
 * @param knowsCluster whether it knows that the cluster has been bootstrapped
 */
public record Candidacy(
    NodeId node,
    boolean able,
    Optional<Boolean> hasData,
    boolean primary,
    Optional<Position> position,
    int priority,
    boolean receives,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean onLeadersSite,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean knowsCluster) {
  private static final Position NOTHING = new Position(0, Lsn.ZERO);

  /** Orders by most WAL, then a running primary, site, priority and name. */
  private static final Comparator<Candidacy> BEST_FIRST =
      Comparator.comparing((Candidacy it) -> it.position().orElse(NOTHING))
          .thenComparing(Candidacy::primary)
          .thenComparing(Candidacy::onLeadersSite)
          .thenComparingInt(Candidacy::priority)
          .reversed()
          .thenComparing(Candidacy::node);

  private static final Comparator<Candidacy> PREFERRED_FIRST =
      Comparator.comparing(Candidacy::onLeadersSite)
          .thenComparingInt(Candidacy::priority)
          .reversed()
          .thenComparing(Candidacy::node);

  /** For a node without a site or a record. */
  public Candidacy(
      NodeId node,
      boolean able,
      Optional<Boolean> hasData,
      boolean primary,
      Optional<Position> position,
      int priority,
      boolean receives) {
    this(node, able, hasData, primary, position, priority, receives, false, false);
  }

  /**
   * Whether this node should campaign before {@code other}. While both are receiving WAL, their
   * positions show only which one sampled later, and each would wait for the other. Positions are
   * then compared only in the promises.
   */
  public boolean outranks(Candidacy other) {
    var order = receives && other.receives ? PREFERRED_FIRST : BEST_FIRST;
    return order.compare(this, other) < 0;
  }
}
