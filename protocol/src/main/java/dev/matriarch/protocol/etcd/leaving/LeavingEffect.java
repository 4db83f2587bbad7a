package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.record.BootstrapConfig;
import java.util.Optional;

/** The effects of the {@link LeavingMachine}. */
public sealed interface LeavingEffect {
  /** Reports the leadership that is in force to the node machine. */
  record Show(ElectionView view) implements LeavingEffect {}

  /** Writes to etcd. The next read shows the outcome. */
  record Write(EtcdWrite write) implements LeavingEffect {}

  /** Gives the built-in election the content of its first cluster record. */
  record BootstrapWith(BootstrapConfig bootstrap) implements LeavingEffect {}

  /** Reports the local PostgreSQL to the built-in election. */
  record ReportLocal(LocalPostgres local) implements LeavingEffect {}

  /**
   * Saves {@code note} and restarts the actor system. PostgreSQL keeps running.
   *
   * @param note absent if the attempt was canceled
   */
  record Restart(Optional<LeavingNote> note, String because) implements LeavingEffect {}

  /** The cluster has left etcd: saves {@code note} and stops using etcd. */
  record Leave(LeavingNote note) implements LeavingEffect {}

  /** Logs a message. */
  record Log(String text) implements LeavingEffect {}
}
