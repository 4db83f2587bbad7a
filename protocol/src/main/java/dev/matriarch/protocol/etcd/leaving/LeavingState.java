package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.record.BootstrapConfig;
import java.time.Duration;
import java.util.Optional;

/**
 * The state of the {@link LeavingMachine} between two inputs.
 *
 * @param note the saved progress; absent if this member takes part in no attempt
 * @param since when the actor system started
 * @param restarting whether the actor system is about to restart
 * @param store the last reported state of the etcd protocol
 * @param etcdView the leadership according to etcd
 * @param electionView the leadership according to the built-in election
 * @param guardianDeadline the latest deadline that the guardian may have
 * @param electionLeaseEnd the latest end of a lease that the election has granted this member
 * @param shortening numbers the period in which the virtual IP addresses follow the election's
 *     lease; the node confirms it as {@link LocalPostgres#guardedFor}
 * @param markerSent whether this member has sent the marker, which may be applied at any time
 * @param bootstrap the first cluster record that the election was given
 * @param triedAt when this member last wrote to etcd or requested a restart
 * @param because the last progress message
 */
public record LeavingState(
    Optional<LeavingNote> note,
    Duration since,
    boolean restarting,
    Optional<EtcdMachineState> store,
    Optional<ElectionView> etcdView,
    Optional<ElectionView> electionView,
    Optional<ElectionView> shown,
    LocalPostgres local,
    Optional<LocalPostgres> reportedLocal,
    Duration guardianDeadline,
    Duration electionLeaseEnd,
    Optional<Long> shortening,
    boolean markerSent,
    Optional<BootstrapConfig> bootstrap,
    Duration triedAt,
    String because) {

  /** The state after the start of an actor system. */
  public static LeavingState started(Optional<LeavingNote> note, Duration now) {
    return new LeavingState(
        note,
        now,
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        LocalPostgres.UNKNOWN,
        Optional.empty(),
        now,
        Duration.ZERO,
        Optional.empty(),
        false,
        Optional.empty(),
        Duration.ZERO,
        "");
  }

  /** Whether the members elect their leader. */
  public boolean hasLeft() {
    return note.filter(LeavingNote::left).isPresent();
  }
}
