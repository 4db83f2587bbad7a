package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.simulator.basis.Wal;
import java.util.Optional;

/** The disks of a standby: its data, and the voter state that would reveal a rollback of it. */
record Snapshot(ElectionHost host, Wal wal, VoterState voter) {

  static Snapshot of(ElectionHost host) {
    return new Snapshot(host, host.postgres.wal.orElseThrow(), host.disk);
  }

  /** The host is off for {@code forUs}, and starts from this snapshot. */
  void restore(long forUs) {
    host.crash(forUs);
    host.postgres.wal = Optional.of(wal);
    host.disk = voter;
  }
}
