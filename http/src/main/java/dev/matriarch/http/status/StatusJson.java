package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.ReplicationRow;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.CloneProgress;
import dev.matriarch.protocol.response.ValueChange;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.sync.IncarnationName;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A member's own status: the body of {@code GET /patroni} and of all health checks. */
final class StatusJson {

  private StatusJson() {}

  /** Builds the status. Before the first snapshot, it only identifies the agent. */
  static AgentReport of(
      Identity identity, Optional<NodeSnapshot> snapshot, Optional<EtcdFacts> etcd) {
    var view = snapshot.map(NodeSnapshot::view);
    var self = view.map(NodeView::self);
    var running = snapshot.filter(NodeSnapshot::running);
    var server = running.map(it -> it.view().self());
    var detail = running.map(it -> it.view().detail());
    var syncPart = running.map(NodeSnapshot::ownSyncPart).orElse(NodeSnapshot.SyncPart.NONE);
    return new AgentReport(
        snapshot
            .flatMap(NodeSnapshot::state)
            .flatMap(_ -> self)
            .map(MemberStatus::stateText)
            .orElse(AgentReport.UNKNOWN),
        detail.flatMap(InstanceDetail::postmasterStart),
        self.map(it -> it.role().text()),
        server.flatMap(MemberStatus::serverVersion),
        running.flatMap(StatusJson::xlog).orElse(Map.of()),
        syncPart == NodeSnapshot.SyncPart.SYNC,
        syncPart == NodeSnapshot.SyncPart.QUORUM,
        server.flatMap(MemberStatus::timeline),
        server.filter(it -> it.role().isStandby()).flatMap(MemberStatus::replicationState),
        detail.stream()
            .flatMap(it -> it.replication().stream())
            .map(StatusJson::replication)
            .toList(),
        view.filter(NodeView::pause).isPresent(),
        snapshot.map(NodeSnapshot::unlocked).orElse(true),
        view.flatMap(NodeView::lastQuorumContact).map(Instant::getEpochSecond),
        self.flatMap(it -> it.tags().site()),
        new TreeMap<>(self.map(it -> it.tags().values()).orElse(Map.of())),
        self.flatMap(MemberStatus::systemIdentifier),
        self.filter(MemberStatus::pendingRestart).isPresent(),
        self.map(ValueChange::pendingOn).orElse(Map.of()),
        self.flatMap(MemberStatus::rebuilding).map(CloneProgress::of),
        self.flatMap(MemberStatus::ability).flatMap(Ability::configVersion),
        self.flatMap(MemberStatus::trouble),
        self.flatMap(MemberStatus::procedure),
        self.flatMap(MemberStatus::problems).orElse(List.of()),
        self.flatMap(MemberStatus::backup).map(it -> BackupJson.of(it, Instant.now())),
        self.flatMap(MemberStatus::rehearsal).flatMap(Rehearsal::failure),
        self.flatMap(MemberStatus::scheduledRestart),
        identity.started().map(Instant::toString),
        Optional.of(
            new AgentReport.Program(identity.version(), identity.scope(), identity.name().value())),
        etcd.filter(EtcdFacts::failsafeActive).isPresent(),
        etcd.filter(it -> !it.rival()).isPresent(),
        forCandidates(view, etcd));
  }

  /**
   * Candidates compare their WAL with the fenced position, which may be outdated within seconds.
   */
  private static Map<String, Object> forCandidates(
      Optional<NodeView> view, Optional<EtcdFacts> etcd) {
    var own = new LinkedHashMap<String, Object>();
    view.flatMap(it -> it.detail().fencedAt())
        .ifPresent(it ->
            own.put("fenced", Map.of("timeline", it.timeline(), "location", it.lsn().bytes())));
    etcd.ifPresent(it -> putEtcd(own, it));
    return own;
  }

  private static void putEtcd(Map<String, Object> own, EtcdFacts facts) {
    own.put("could_lead", facts.couldLead());
    switch (facts.continuity()) {
      case RECREATED -> own.put("caught_up", false);
      case CAUGHT_UP -> own.put("caught_up", true);
      case UNKNOWN -> {}
    }
    if (facts.unbound()) {
      own.put("unbound", true);
    }
  }

  static Map<String, String> failsafe(Map<NodeId, String> members) {
    var urls = new TreeMap<String, String>();
    members.forEach((node, api) -> urls.put(node.value(), api));
    return urls;
  }

  private static Optional<Map<String, Object>> xlog(NodeSnapshot snapshot) {
    var self = snapshot.view().self();
    var detail = snapshot.view().detail();
    return switch (self.role()) {
      case PRIMARY ->
          self.location().map(location -> Map.of(AgentReport.LOCATION, location.bytes()));
      case REPLICA, STANDBY_LEADER ->
          self.replayed()
              .map(replayed -> {
                var xlog = new LinkedHashMap<String, Object>();
                var received = self.received().orElse(replayed);
                xlog.put("received_location", received.bytes());
                xlog.put(AgentReport.REPLAYED_LOCATION, replayed.bytes());
                xlog.put("replayed_timestamp", detail.replayTimestamp().orElse(null));
                xlog.put("paused", detail.replayPaused());
                return xlog;
              });
      case DEMOTED, UNINITIALIZED -> Optional.empty();
    };
  }

  private static Map<String, Object> replication(ReplicationRow sender) {
    var row = new LinkedHashMap<String, Object>();
    row.put("usename", sender.username());
    row.put("application_name", memberOr(sender.applicationName()));
    row.put("client_addr", sender.clientAddress().orElse(null));
    row.put("state", sender.state());
    row.put("sync_state", sender.syncState());
    row.put("sync_priority", sender.syncPriority());
    return row;
  }

  /**
   * Maps an application_name to the member name. In synchronous mode it also contains the ID of the
   * data directory.
   */
  private static String memberOr(String applicationName) {
    return IncarnationName.parse(applicationName)
        .map(data -> data.node().value())
        .orElse(applicationName);
  }
}
