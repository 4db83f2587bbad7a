package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Optional;

/** Leadership as one node knows it at one moment. */
public sealed interface LeaseView {
  /** The newest record that this view knows. */
  Optional<ClusterRecord> known();

  /**
   * This node may run PostgreSQL as the primary until {@code until}, on the host's clock.
   *
   * @param record the newest chosen record of the lease's term, also during a re-election
   */
  record Mine(Ballot ballot, Duration until, ClusterRecord record) implements LeaseView {
    @Override
    public Optional<ClusterRecord> known() {
      return Optional.of(record);
    }

    /**
     * How much later than {@code until} the voters' grants end, where {@code fence_timeout} has
     * shortened the lease. Zero for a lease that was renewed before it applied.
     */
    public Duration spare(Optional<Duration> fenceTimeout, Duration now) {
      var usesEtcd = record.voters().stores().isEmpty();
      return fenceTimeout
          .filter(it -> !usesEtcd && record.sync().isPresent())
          .filter(it -> until.minus(now).compareTo(it) <= 0)
          .map(ElectionTiming.DEFAULT.lease(record.ttlMs())::minus)
          .filter(Duration::isPositive)
          .orElse(Duration.ZERO);
    }
  }

  /** Another node is the leader, and is not considered lost. */
  record Theirs(NodeId leader, ClusterRecord record) implements LeaseView {
    @Override
    public Optional<ClusterRecord> known() {
      return Optional.of(record);
    }
  }

  /** There is no leader, as far as this node knows. */
  record Vacant(Optional<ClusterRecord> known) implements LeaseView {}

  /** The agent has just started, and has not read its voter state yet. */
  record Loading() implements LeaseView {
    @Override
    public Optional<ClusterRecord> known() {
      return Optional.empty();
    }
  }

  /**
   * The voter state file has failed or a write to it has stalled, so this node neither votes nor
   * reports a leader. After a failure this lasts until the agent restarts.
   *
   * @param known the newest stored record; empty if the file could not be read
   */
  record Mute(Optional<ClusterRecord> known) implements LeaseView {}
}
