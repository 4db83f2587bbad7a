package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The state of the etcd protocol between two inputs.
 *
 * @param ownStatus this member's status
 * @param announced the last write of its member key; absent if there was none, or it failed
 * @param memory absent before the first read
 * @param calls the calls in progress
 * @param due the earliest time for the next call of each kind; at once if absent
 * @param revision of this member's last write; an older read is stale
 * @param outdated whether the last read was stale; a second such read is accepted
 * @param because why this member is not the leader, for operators
 * @param requests the pending proposals, oldest first
 * @param etcdUnreachable whether the last call to etcd failed, so that this member could not become
 *     the leader
 * @param endedRequest the revision of the last finished request in the failover key, or 0
 */
public record EtcdMachineState(
    LocalPostgres local,
    Optional<MemberStatus> ownStatus,
    Optional<Announced> announced,
    Optional<EtcdMemory> memory,
    Optional<HeldLease> lease,
    EtcdRole role,
    Set<EtcdCall> calls,
    Map<EtcdCall, Duration> due,
    long revision,
    boolean outdated,
    String because,
    List<EtcdRequest> requests,
    boolean etcdUnreachable,
    FailsafeState failsafe,
    PauseState pause,
    long endedRequest,
    CatchUp catchUp,
    WalFetch fetch) {
  public EtcdMachineState {
    calls = OrderedCopy.set(calls);
    due = OrderedCopy.map(due);
    requests = List.copyOf(requests);
  }

  /** The state of an agent that has just started. */
  public static EtcdMachineState started() {
    return new EtcdMachineState(
        LocalPostgres.UNKNOWN,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        new EtcdRole.Following(false),
        Set.of(),
        Map.of(),
        0,
        false,
        "etcd has not responded yet",
        List.of(),
        true,
        FailsafeState.NONE,
        PauseState.NONE,
        0,
        CatchUp.NOT_STARTED,
        WalFetch.NONE);
  }
}
