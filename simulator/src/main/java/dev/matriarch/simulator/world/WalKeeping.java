package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.standby.KeptWalRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;

/** The WAL that a host has copied before a rewind. It outlasts the data directory. */
public final class WalKeeping {
  private static final double NO_ROOM = 0.1;

  private record Copy(long incarnation, long from, Wal wal) {}

  public boolean hasRoom = true;

  private final Host host;
  private Optional<Copy> copy = Optional.empty();

  WalKeeping(Host host) {
    this.host = host;
  }

  Optional<KeptWal> observed() {
    return copy.map(it -> new KeptWal(it.incarnation(), it.wal().position()));
  }

  void keep(KeptWalRules.Keep order, Wal leaders) {
    var world = host.world;
    if (!hasRoom
        || world.mutation == Mutation.REWOUND_WITHOUT_KEEPING_WAL
        || (world.injectsFaults && world.dice.stream("kept WAL").hits(NO_ROOM))) {
      return;
    }
    var from = order.from().map(Lsn::bytes).orElse(0L);
    copy = host.postgres.wal.map(it -> new Copy(order.incarnation(), from, it.commonWith(leaders)));
  }

  void deleteIfObsolete(NodeState node) {
    if (KeptWalRules.isObsolete(node)) {
      delete();
    }
  }

  void delete() {
    copy = Optional.empty();
  }

  /** What a candidate that has {@code own} can get from the copy. */
  Optional<Wal> servedTo(Wal own) {
    var served = copy.filter(it -> own.end() >= it.from() && own.isPrefixOf(it.wal()));
    served.ifPresent(_ -> host.world.marks.reached(Mark.KEPT_WAL_FETCHED));
    return served.map(Copy::wal);
  }
}
