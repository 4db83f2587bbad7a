package dev.matriarch.protocol.store.state;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * All that a node knows between two inputs.
 *
 * @param own what this member says of itself
 * @param announced what its key says; absent: it has none, as far as is known
 * @param memory absent: the keys were not read yet
 * @param lease absent: this agent has none
 * @param calls that are under way
 * @param due when the next call of a kind is to begin, or may at the earliest; absent: at once
 * @param revision nothing older counts: this node has written since
 * @param outdated the store answered with an older revision; wait for a second answer before
 *     believing it
 * @param because why it does not lead, for people
 * @param requests the oldest first
 * @param deaf the store did not answer last, so this node could not lead
 * @param failsafe of going on without the store
 * @param pause of running on without a lease
 * @param wishEnded the revision of an operator's wish for another leader that is over; 0: none
 */
public record StoreState(
    LocalPostgres local,
    Optional<MemberStatus> own,
    Optional<Announced> announced,
    Optional<StoreMemory> memory,
    Optional<HeldLease> lease,
    StoreRole role,
    Set<StoreCall> calls,
    Map<StoreCall, Duration> due,
    long revision,
    boolean outdated,
    String because,
    List<StoreRequest> requests,
    boolean deaf,
    FailsafeState failsafe,
    PauseState pause,
    long wishEnded) {
  public StoreState {
    calls = OrderedCopy.set(calls);
    due = OrderedCopy.map(due);
    requests = List.copyOf(requests);
  }

  /** Of an agent that has just started. */
  public static StoreState started() {
    return new StoreState(
        LocalPostgres.NOTHING,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        new StoreRole.Following(false),
        Set.of(),
        Map.of(),
        0,
        false,
        "etcd has not responded yet",
        List.of(),
        true,
        FailsafeState.NONE,
        PauseState.NONE,
        0);
  }
}
