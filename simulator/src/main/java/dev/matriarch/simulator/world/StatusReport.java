package dev.matriarch.simulator.world;

import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.lifecycle.report.MemberReport;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** What a simulated agent tells the other members and an operator about itself. */
final class StatusReport {

  private final Host host;
  private final Probe probe;
  private final FormationView.ActorSystemInstance actorSystem;
  private Optional<ArchiveBacklog> archiveBacklog = Optional.empty();
  private List<?> published = List.of();

  StatusReport(Host host, Probe probe) {
    this.host = host;
    // A cluster can leave etcd only if each agent has its own address.
    actorSystem =
        new FormationView.ActorSystemInstance(
            "pekko://matriarch@%s:7400#1".formatted(host.id), Set.of());
    this.probe = probe;
  }

  Optional<ArchiveBacklog> archiveBacklog() {
    return archiveBacklog;
  }

  /** The status to publish; empty if the last one still holds. */
  Optional<MemberStatus> due(NodeState node) {
    // Building the status at every decision would take a tenth of a run.
    var basis =
        List.of(
            host.witness ? host.world.time.nowUs() : probe.count(),
            node.reported(),
            node.stop(),
            node.readings().duties(),
            node.replacement().procedure(),
            node.clients());
    if (basis.equals(published)) {
      return Optional.empty();
    }
    published = basis;
    archiveBacklog =
        host.world
            .archive
            .backlog(host)
            .or(() -> MemberStatus.rememberedBacklog(archiveBacklog, node.leaderStatus()));
    return Optional.of(status(node));
  }

  NodeView view(NodeState node) {
    var status = status(node);
    var members = new TreeMap<>(node.members().all());
    members.put(host.id, status);
    return new NodeView(
        "simulated",
        status,
        InstanceDetail.NONE,
        node.holdsLease(),
        Duration.ZERO,
        node.leader(),
        Optional.empty(),
        members,
        new TreeMap<>(),
        host.world.hosts().stream().map(it -> it.id).toList(),
        node.record(),
        Optional.empty(),
        node.dynamic(),
        Duration.ZERO,
        "",
        WritePathStatus.HEALTHY,
        FailoverLog.EMPTY,
        Optional.empty());
  }

  private MemberStatus status(NodeState node) {
    // The checkpoint after a promotion, and the slots of a successor, take no time here.
    var ready =
        node.postgres().primary().isPresent()
            || (node.postgres().standby().isPresent()
                && (node.isNamedSuccessor() || node.ownSource().isPresent()));
    var address = Optional.of(host.address).filter(_ -> !host.witness);
    var details =
        new MemberReport.Agent(
            "simulated",
            host.id.value(),
            address,
            actorSystem,
            ready,
            Rebuilding.Amount.UNKNOWN,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            archiveBacklog,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of());
    return MemberReport.of(node, details, host.now());
  }
}
