package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import java.time.Duration;

/** The inputs of the {@link LeavingMachine}. {@code now} is the host's monotonic clock. */
public sealed interface LeavingInput {
  Duration now();

  /** The state of the etcd protocol. It precedes the view that follows from it. */
  record EtcdStateChanged(Duration now, EtcdMachineState state) implements LeavingInput {}

  /** The leadership according to etcd. */
  record EtcdViewChanged(Duration now, ElectionView view) implements LeavingInput {}

  /** The leadership according to the built-in election. */
  record ElectionViewChanged(Duration now, ElectionView view) implements LeavingInput {}

  record LocalChanged(Duration now, LocalPostgres local) implements LeavingInput {}

  /** An operator has asked the cluster to leave etcd. */
  record Asked(Duration now) implements LeavingInput {}
}
