package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** Injects faults into the nodes' separate disks. */
final class DiskFaults {
  private static final long SLOW_FOR_MS = 400;
  private static final long QUICK_FOR_MS = 60;

  private static final int SEGMENTS = 8;

  private final Map<String, SmallDisk> disks = new LinkedHashMap<>();

  private DiskFaults() {}

  /**
   * Gives each database node its own disk until the cluster ends. Call it before the nodes start.
   *
   * @throws MissingTool if the disks cannot be created
   */
  static DiskFaults under(TestCluster cluster) {
    var faults = new DiskFaults();
    cluster.whenItEnds(
        () -> faults.disks.values().forEach(SmallDisk::thawForGood),
        () -> faults.disks.values().forEach(SmallDisk::remove));
    try {
      cluster.dataNodes().forEach(it -> faults.disks.put(it.name(), SmallDisk.under(it)));
    } catch (IllegalStateException e) {
      throw missing(e);
    }
    return faults;
  }

  static MissingTool missing(IllegalStateException why) {
    return new MissingTool(
        "no disk for each node (%s)".formatted(why.getMessage()),
        "give this machine loop devices and room for them",
        FaultKind::needsDisk);
  }

  /** For a cluster without disk faults, whose nodes share the host's disk. */
  static DiskFaults none() {
    return new DiskFaults();
  }

  FaultOutcome strike(Fault.Disk fault, Host host) {
    var disk = Objects.requireNonNull(disks.get(host.node().name()));
    return FaultOutcome.lasting(host, strike(fault.trouble(), disk, host));
  }

  private static Runnable strike(Fault.Trouble trouble, SmallDisk disk, Host host) {
    return switch (trouble) {
      case FULL -> {
        disk.fill();
        beginSegments(host.node());
        yield disk::makeRoom;
      }
      case HANGING -> {
        disk.freeze();
        yield disk::thaw;
      }
      case SLOW ->
          Pulses.start(
                  "slow-disk-" + host.node(),
                  disk::freeze,
                  disk::thaw,
                  () -> SLOW_FOR_MS,
                  () -> QUICK_FOR_MS)
              ::close;
      case BROKEN -> {
        disk.breakDown();
        yield () -> replug(disk, host);
      }
    };
  }

  /** Kills the host's processes, repairs its disk, and starts the agent again. */
  private static void replug(SmallDisk disk, Host host) {
    synchronized (host.node()) {
      host.kill();
      disk.repair();
      Signals.start(host.node());
    }
  }

  /**
   * Uses up the preallocated WAL segments, which would otherwise hide the full disk for a long
   * time.
   */
  private static void beginSegments(JvmNode node) {
    try {
      for (var number = 0; number < SEGMENTS; number++) {
        node.query("SELECT pg_logical_emit_message(false, 'chaos', ''), pg_switch_wal()");
      }
    } catch (IllegalStateException refused) {
      // Expected on a standby, or once the server has run out of space.
    }
  }
}
