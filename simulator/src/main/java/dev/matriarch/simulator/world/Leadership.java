package dev.matriarch.simulator.world;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncState;
import java.util.Optional;

/** What the simulated supervisor needs from the built-in election, or from etcd. */
public interface Leadership {
  void report(LocalPostgres local);

  /** Returns the ID under which the verdict goes to {@link Supervisor#decided}. */
  long propose(RecordChange change);

  void release(NodeEffect.ReleaseLease release);

  void resign();

  void force(String reason, boolean fetches);

  void publish(MemberStatus status);

  /** Present if a script changes the synchronous set in place of the node machine. */
  default Optional<SyncState> scriptedSync() {
    return Optional.empty();
  }
}
