package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.slot.ArchiveRetention;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.slot.SlotView;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;
import java.util.Set;

/**
 * The segments that one data directory still has, and the agent's slot that retains them. A standby
 * removes every other replayed segment at once, as with frequent restartpoints and no {@code
 * wal_keep_size}.
 */
final class RetainedWal {
  private static final long DECIDE_EVERY_US = 200_000;
  private static final int SLOTS_MAX = 10;

  /** During the faults, the disks have no free space for the last tenth of each period. */
  private static final long FULL_EVERY_US = 13_000_000;

  private final Host host;
  private final long segmentBytes;
  private ArchiveRetention retention = ArchiveRetention.NONE;
  private Optional<Lsn> slot = Optional.empty();
  private long decidedUs;

  /** The number of the oldest segment. */
  private long oldest;

  /**
   * The member need not have the segments before this one: they are older than its data or its
   * role, or it has given them up for its disk.
   */
  private long excusedBefore;

  /** Whether it has had the slot since it became a promotable standby. */
  private boolean isObliged;

  RetainedWal(Host host, long segmentBytes) {
    this.host = host;
    this.segmentBytes = segmentBytes;
    oldest = host.postgres.wal.orElseThrow().end() / segmentBytes;
    excusedBefore = oldest;
  }

  long oldest() {
    return oldest;
  }

  long excusedBefore() {
    return excusedBefore;
  }

  /** Decides on what the agent last saw, and acts on the server as it is now. */
  void keep(NodeState node) {
    var end = host.postgres.wal.orElseThrow().end();
    // A fault may have taken away the end of the WAL.
    oldest = Math.min(oldest, end / segmentBytes);
    slot = slot.map(it -> new Lsn(Math.min(it.bytes(), end)));
    var nowUs = host.world.time.nowUs();
    if (nowUs - decidedUs < DECIDE_EVERY_US
        || !host.postgres.runs()
        || node.postgres().status().isEmpty()
        || !node.work().isIdle()) {
      return;
    }
    decidedUs = nowUs;
    var isFull = host.world.injectsFaults && nowUs % FULL_EVERY_US > FULL_EVERY_US * 9 / 10;
    var space = new WalSpace(isFull ? 0 : 1L << 40, segmentBytes);
    var promotable = node.readings().tags().mayLead();
    var timeline = node.postgres().standby().map(it -> it.timeline()).orElse(0);
    retention =
        retention.next(
            new ArchiveRetention.View(view(node, space), promotable, timeline, SLOTS_MAX, false),
            host.now());
    var isStandby = host.postgres.phase == Postgres.Phase.STANDBY;
    retention.steps().forEach(it -> take(it, isStandby, end));
    isObliged =
        promotable
            && node.dynamic().standbyCluster().isEmpty()
            && node.postgres().primary().isEmpty()
            && (isObliged || slot.isPresent());
    if (isFull) {
      excusedBefore = Math.max(excusedBefore, (end - space.retainableBytes()) / segmentBytes);
    }
    if (isStandby) {
      var retains = host.world.mutation != Mutation.UNARCHIVED_WAL_REMOVED;
      oldest = Math.max(oldest, (retains ? slot.map(Lsn::bytes).orElse(end) : end) / segmentBytes);
      if (!isObliged) {
        excusedBefore = Math.max(excusedBefore, oldest);
      }
    }
  }

  private void take(SlotPlan.Step step, boolean isStandby, long end) {
    switch (step) {
      case SlotPlan.Step.Create _ -> {
        if (isStandby && slot.isEmpty()) {
          slot = Optional.of(new Lsn(end));
          excusedBefore = isObliged ? excusedBefore : Math.max(excusedBefore, end / segmentBytes);
        }
      }
      case SlotPlan.Step.Advance(_, var to, _) -> {
        if (isStandby) {
          slot = slot.map(it -> new Lsn(Math.max(it.bytes(), to.bytes())));
        }
      }
      case SlotPlan.Step.Drop _ -> slot = Optional.empty();
      case SlotPlan.Step.Disconnect _ -> throw new IllegalStateException("no consumer: " + step);
    }
  }

  private SlotView view(NodeState node, WalSpace space) {
    var view = StandbyProvisions.slotView(node);
    return new SlotView(
        view.self(),
        view.tags(),
        view.place(),
        view.settings(),
        view.peers(),
        view.leader(),
        view.awaited(),
        slot.stream()
            .map(it -> ReplicationSlot.physical(ArchiveRetention.SLOT, Optional.of(it)))
            .toList(),
        view.replayed(),
        view.streams(),
        view.paused(),
        view.reachable(),
        view.end(),
        Optional.of(space),
        Set.of());
  }
}
