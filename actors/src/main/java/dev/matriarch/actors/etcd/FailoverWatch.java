package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;

/** Times the failovers that this member wins. Used only by its actor. */
public final class FailoverWatch {
  private Optional<NodeId> last = Optional.empty();
  private Duration leaderSeenAt = Duration.ZERO;
  private Duration vacantAt = Duration.ZERO;
  private boolean leads;

  /** Records the current leadership, and returns a failover that this member has just won. */
  public Optional<Failover> look(EtcdMachineState state, LeaseView lease, Duration now) {
    if (vacantAt.isZero()) { // an agent may never see another leader
      vacantAt = now;
      leaderSeenAt = now;
    }
    switch (lease) {
      case LeaseView.Theirs(var leader, _) -> {
        last = Optional.of(leader);
        vacantAt = now;
        leads = false;
        leaderSeenAt = state.memory().map(EtcdMemory::leaderSeenAt).orElse(now);
      }
      case LeaseView.Vacant _, LeaseView.Loading _, LeaseView.Mute _ -> {
        if (leads) {
          vacantAt = now;
          leaderSeenAt = now;
        }
        leads = false;
      }
      case LeaseView.Mine(var ballot, _, var record) -> {
        var previous = last;
        last = Optional.of(ballot.candidate());
        if (!leads) {
          leads = true;
          return record.history().stream()
              .filter(_ -> record.systemIdentifier().isPresent()) // a bootstrap is no failover
              .filter(it -> it.timeline() == record.timeline() && it.at().isEmpty())
              .findFirst()
              .map(it -> won(ballot.term(), previous, it, isReleased(state), now));
        }
      }
    }
    return Optional.empty();
  }

  private static boolean isReleased(EtcdMachineState state) {
    return state.memory().filter(EtcdMemory::released).isPresent();
  }

  private Failover won(
      long term, Optional<NodeId> previous, HistoryEntry entry, boolean released, Duration now) {
    var phases = new TreeMap<FailoverPhase, Duration>();
    phases.put(FailoverPhase.SUSPECTED, vacantAt.minus(leaderSeenAt));
    phases.put(FailoverPhase.CHOSEN, now.minus(vacantAt));
    return new Failover(
        term,
        entry.timeline(),
        previous,
        entry.leader(),
        released,
        entry.reason(),
        1,
        phases,
        now,
        Failover.State.PROMOTING);
  }
}
