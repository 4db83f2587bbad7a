package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;

/**
 * How far the local data has caught up with a leader, since it was created or the agent started.
 */
public sealed interface CatchUp {
  CatchUp NOT_STARTED = new NotStarted();

  record NotStarted() implements CatchUp {}

  /** Earlier data of this member has confirmed no WAL beyond {@code target}. */
  record Behind(Position target) implements CatchUp {}

  /** WAL that ends before {@code floor} belongs to an older copy. */
  record Done(Lsn floor) implements CatchUp {}
}
