package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.ReplicationRow;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.sync.IncarnationName;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A member's own status: the body of {@code GET /patroni} and of all health checks. */
final class StatusJson {
  private static final String UNKNOWN = "unknown";

  private StatusJson() {}

  /** Builds the status. Before the first snapshot, it only identifies the agent. */
  static Map<String, Object> of(Identity identity, Optional<NodeSnapshot> snapshot) {
    var status = new LinkedHashMap<String, Object>();
    snapshot.ifPresentOrElse(
        known -> {
          putInstance(status, known);
          putCluster(status, known);
        },
        () -> {
          status.put("state", UNKNOWN);
          status.put("cluster_unlocked", true);
        });
    identity.started().ifPresent(it -> status.put("agent_start_time", it.toString()));
    var agent = new LinkedHashMap<String, Object>();
    agent.put("version", identity.version());
    agent.put("scope", identity.scope());
    agent.put("name", identity.name().value());
    status.put("patroni", agent);
    return status;
  }

  /** Adds the fields that other members check before they compete for the leader key in etcd. */
  static void putStore(Map<String, Object> status, EtcdFacts facts) {
    if (facts.failsafeActive()) {
      status.put("failsafe_mode_is_active", true);
    }
    if (!facts.rival()) {
      status.put("watchdog_failed", true); // makes Patroni ignore this member as a candidate
    }
    var own = new LinkedHashMap<Object, Object>();
    if (status.get("matriarch") instanceof Map<?, ?> said) {
      own.putAll(said);
    }
    own.put("could_lead", facts.couldLead());
    switch (facts.continuity()) {
      case RECREATED -> {
        own.put("caught_up", false);
        own.remove("fenced"); // an older agent would count this position
      }
      case CAUGHT_UP -> own.put("caught_up", true);
      case UNKNOWN -> {}
    }
    if (facts.unbound()) {
      own.put("unbound", true);
    }
    status.put("matriarch", own);
  }

  static Map<String, String> failsafe(Map<NodeId, String> members) {
    var urls = new TreeMap<String, String>();
    members.forEach((node, api) -> urls.put(node.value(), api));
    return urls;
  }

  private static void putInstance(Map<String, Object> status, NodeSnapshot snapshot) {
    var self = snapshot.view().self();
    var detail = snapshot.view().detail();
    status.put("state", snapshot.state().map(_ -> self.stateText()).orElse(UNKNOWN));
    if (!snapshot.running()) {
      status.put("role", self.role().text());
      putFence(status, detail);
      return;
    }
    detail.postmasterStart().ifPresent(start -> status.put("postmaster_start_time", start));
    status.put("role", self.role().text());
    self.serverVersion().ifPresent(version -> status.put("server_version", version));
    xlog(snapshot).ifPresent(xlog -> status.put("xlog", xlog));
    switch (snapshot.ownSyncPart()) {
      case SYNC -> status.put("sync_standby", true);
      case QUORUM -> status.put("quorum_standby", true);
      case NONE -> {}
    }
    self.timeline().ifPresent(timeline -> status.put("timeline", timeline));
    if (self.role().isStandby()) {
      self.replicationState().ifPresent(state -> status.put("replication_state", state));
    }
    putFence(status, detail);
    if (!detail.replication().isEmpty()) {
      status.put(
          "replication", detail.replication().stream().map(StatusJson::replication).toList());
    }
  }

  /** Candidates compare their WAL with this position, which may be outdated within seconds. */
  private static void putFence(Map<String, Object> status, InstanceDetail detail) {
    detail
        .fencedAt()
        .ifPresent(it ->
            status.put(
                "matriarch",
                Map.of("fenced", Map.of("timeline", it.timeline(), "location", it.lsn().bytes()))));
  }

  private static Optional<Map<String, Object>> xlog(NodeSnapshot snapshot) {
    var self = snapshot.view().self();
    var detail = snapshot.view().detail();
    return switch (self.role()) {
      case PRIMARY -> self.location().map(location -> Map.of("location", location.bytes()));
      case REPLICA, STANDBY_LEADER ->
          self.replayed()
              .map(replayed -> {
                var xlog = new LinkedHashMap<String, Object>();
                var received = self.received().orElse(replayed);
                xlog.put("received_location", received.bytes());
                xlog.put("replayed_location", replayed.bytes());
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

  private static void putCluster(Map<String, Object> status, NodeSnapshot snapshot) {
    var view = snapshot.view();
    if (view.pause()) {
      status.put("pause", true);
    }
    if (snapshot.unlocked()) {
      status.put("cluster_unlocked", true);
    }
    view.lastQuorumContact().ifPresent(seen -> status.put("dcs_last_seen", seen.getEpochSecond()));
    view.self().tags().site().ifPresent(it -> status.put("site", it));
    if (!view.self().tags().values().isEmpty()) {
      status.put("tags", new TreeMap<>(view.self().tags().values()));
    }
    view.self()
        .systemIdentifier()
        .ifPresent(identifier -> status.put("database_system_identifier", identifier));
    if (view.self().pendingRestart()) {
      status.put("pending_restart", true);
      ClusterJson.putReason(status, view.self());
    }
    ClusterJson.putWork(status, view.self());
    view.self().scheduledRestart().ifPresent(it -> status.put("scheduled_restart", it));
  }
}
