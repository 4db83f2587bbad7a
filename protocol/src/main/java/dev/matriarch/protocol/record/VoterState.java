package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * A voter's durable state. It is on disk before any reply that depends on it is sent.
 *
 * @param promised the highest promised ballot; lower ones are rejected
 * @param accepted the newest stored record
 * @param longestTtlMs the longest lease that this voter may have granted, in milliseconds; the
 *     length of its quiet period after a restart
 * @param incarnation of the local data directory
 * @param reported the highest WAL position at the time of a fenced promise. In synchronous mode,
 *     data that ends before it is a new incarnation
 * @param fenced whether PostgreSQL must stay fenced for {@code promised}
 * @param predecessor the incarnation number that an earlier state file gave the data directory. It
 *     shows that a record may have been lost, and is cleared when one is stored
 */
@RecordBuilder
public record VoterState(
    NodeId node,
    StoreId store,
    Ballot promised,
    Optional<VersionedRecord> accepted,
    long longestTtlMs,
    Incarnation incarnation,
    Optional<Position> reported,
    boolean fenced,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> predecessor)
    implements VoterStateBuilder.With {

  /** A voter that has never promised anything. */
  public static VoterState fresh(NodeId node, StoreId store, long incarnation) {
    return new VoterState(
        node,
        store,
        Ballot.NONE,
        Optional.empty(),
        0,
        new Incarnation(node, incarnation),
        Optional.empty(),
        false,
        Optional.empty());
  }

  @JsonIgnore
  public Version version() {
    return accepted.map(VersionedRecord::version).orElse(Version.NONE);
  }

  @JsonIgnore
  public Optional<ClusterRecord> record() {
    return accepted.map(VersionedRecord::record);
  }

  /** The leader of the stored record, if it has one. */
  @JsonIgnore
  public Optional<NodeId> leader() {
    return record().flatMap(ClusterRecord::leader);
  }

  @JsonIgnore
  public Voter voter() {
    return new Voter(node, store);
  }

  public VoterState promising(Ballot ballot) {
    return withPromised(ballot);
  }

  public VoterState accepting(VersionedRecord value) {
    var ballot = value.version().ballot();
    return with()
        .promised(ballot.isAbove(promised) ? ballot : promised)
        .accepted(Optional.of(value))
        .longestTtlMs(Math.max(longestTtlMs, value.record().ttlMs()))
        .predecessor(Optional.empty())
        .build();
  }

  public VoterState reporting(Optional<Position> position) {
    var newest =
        position
            .filter(it -> reported.map(old -> it.compareTo(old) > 0).orElse(true))
            .or(() -> reported);
    return withReported(newest);
  }

  /** Sets or lifts the fence of the current promise. */
  public VoterState fenced(boolean isFenced) {
    return withFenced(isFenced);
  }

  /** Switches to a new incarnation, for which no position has been reported. */
  @Override
  public VoterState withIncarnation(Incarnation other) {
    return with().incarnation(other).reported(Optional.empty()).build();
  }

  /** Notes that an earlier state file existed, unless this one already has a record. */
  public VoterState withPredecessor(long number) {
    return withPredecessor(accepted.isEmpty() ? Optional.of(number) : Optional.empty());
  }
}
