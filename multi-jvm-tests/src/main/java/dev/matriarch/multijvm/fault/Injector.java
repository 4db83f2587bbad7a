package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Injects faults into a cluster on a virtual network. Thread-safe. */
public final class Injector {
  private final List<Host> hosts;
  private final Supplier<Optional<JvmNode>> primary;
  private final LinkStates linkStates;
  private final LinkFaults links;
  private final DiskFaults disks;
  private final ClockFaults clocks;
  private final LongWork longWork;
  private volatile JvmNode lastPrimary;

  private Injector(
      TestCluster cluster,
      Supplier<Optional<JvmNode>> primary,
      DiskFaults disks,
      ClockFaults clocks) {
    this.hosts =
        IntStream.rangeClosed(1, cluster.nodes().size())
            .mapToObj(it -> new Host(cluster.node(it), it, cluster.network()))
            .toList();
    this.primary = primary;
    this.linkStates = new LinkStates(cluster.network());
    this.links = new LinkFaults(linkStates, hosts.size());
    this.disks = disks;
    this.clocks = clocks;
    this.longWork = new LongWork(hosts);
    this.lastPrimary = cluster.node(1);
  }

  /**
   * Prepares a cluster that has not been started yet.
   *
   * @param kinds the faults that will be injected
   * @param primary supplies the current primary when a fault begins
   * @throws IllegalStateException if this machine lacks a tool that one of the kinds needs
   */
  public static Injector of(
      TestCluster cluster, Collection<FaultKind> kinds, Supplier<Optional<JvmNode>> primary) {
    return new Injector(
        cluster,
        primary,
        kinds.stream().anyMatch(FaultKind::needsDisk)
            ? DiskFaults.under(cluster)
            : DiskFaults.none(),
        kinds.stream().anyMatch(FaultKind::needsClock)
            ? ClockFaults.of(cluster)
            : ClockFaults.none());
  }

  /** For faults whose target the caller chooses, other than disk and clock faults. */
  public static Injector of(TestCluster cluster) {
    return of(cluster, List.of(), Optional::empty);
  }

  /** Injects a scheduled fault; its target depends on the current primary. */
  public FaultOutcome inject(ScheduledFault scheduled) {
    primary.get().ifPresent(it -> lastPrimary = it);
    var leader = lastPrimary;
    return inject(scheduled.kind(), host(scheduled, leader), leader, scheduled.chance());
  }

  /** Injects a fault into one node, which also receives what is meant for the leader. */
  public FaultOutcome inject(FaultKind kind, JvmNode node) {
    return inject(kind, host(node), node, 0);
  }

  private FaultOutcome inject(FaultKind kind, Host host, JvmNode leader, long chance) {
    return switch (kind.fault()) {
      case Fault.Signal signal -> Signals.send(signal, host, chance);
      case Fault.PowerLoss _ -> powerLoss(host);
      case Fault.PowerLossIn(var work) -> powerLossIn(work, host, host(leader));
      case Fault.Everywhere(var everyone) -> Signals.everywhere(everyone, hosts);
      case Fault.Links(var shape) when kind.isShort() -> interrupt(shape, host);
      case Fault.Links(var shape) -> links.breakLinks(shape, host, chance);
      case Fault.Disk disk -> disks.strike(disk, host);
      case Fault.Clock(var jump) -> clocks.jump(jump, host.node(), chance);
      case Fault.Wipe wipe -> Wipes.wipe(wipe, host);
      case Fault.Request(var action) -> Requests.ask(action, host, leader, chance);
    };
  }

  private Host host(ScheduledFault scheduled, JvmNode leader) {
    var others =
        hosts.stream()
            .filter(it -> !it.node().equals(leader))
            .filter(it -> !scheduled.kind().needsPostgres() || !it.node().isWitness())
            .toList();
    return switch (scheduled.target()) {
      case PRIMARY, ALL -> host(leader);
      case STANDBY -> others.get(Math.floorMod(scheduled.chance(), others.size()));
    };
  }

  private Host host(JvmNode node) {
    return hosts.stream().filter(it -> it.node().equals(node)).findFirst().orElseThrow();
  }

  /** Packet filters take too long to set up for an interruption of a second. */
  private FaultOutcome interrupt(Fault.Shape shape, Host host) {
    var network = host.network();
    return shape == Fault.Shape.SHATTERED
        ? FaultOutcome.general(
            "all links", network.interrupt(hosts.stream().map(Host::number).toList()))
        : FaultOutcome.lasting(host, network.interrupt(List.of(host.number())));
  }

  private FaultOutcome powerLossIn(Fault.Work work, Host host, Host leader) {
    var begun = longWork.begin(work, host, leader);
    var source = begun.source();
    linkStates.unplug(source.number());
    source.kill();
    begun.next().run();
    return FaultOutcome.lasting(
        source,
        "%s, in the %s of %s"
            .formatted(source.node(), work.name().toLowerCase(Locale.ROOT), host.node()),
        () -> {
          begun.goesOn().run();
          switchOn(source);
          begun.end().run();
        });
  }

  private FaultOutcome powerLoss(Host host) {
    linkStates.unplug(host.number());
    host.kill();
    return FaultOutcome.lasting(host, () -> switchOn(host));
  }

  private void switchOn(Host host) {
    host.kill();
    linkStates.powerOn(host.number());
    Signals.start(host.node());
  }

  /** Deletes the data that agents have moved aside, as an operator would, and counts the copies. */
  public int tidy() {
    return hosts.stream().mapToInt(it -> Wipes.tidy(it.node())).sum();
  }
}
