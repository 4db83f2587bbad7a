package dev.matriarch.http.status;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.HealthAssessment;
import dev.matriarch.protocol.explain.MemberHealth;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ConditionReport;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.text.DisplayText;
import dev.matriarch.replacement.ResponseJson;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The cluster overview for the web UI and {@code top}, as JSON. */
public final class Overview {
  private static final int FAILOVERS_MAX = 12;

  private Overview() {}

  /**
   * Builds the overview from one member's view.
   *
   * @param now the time since the host's boot
   */
  public static Map<String, Object> of(Identity seenBy, NodeView view, Duration now) {
    var snapshot = new NodeSnapshot(view, now);
    var all = new LinkedHashMap<String, Object>();
    all.put("seen_by", seenBy.name().value());
    all.put("version", seenBy.version());
    all.put(
        "wellbeing",
        json(
            HealthAssessment.of(
                view, snapshot.limits(), now, HealthTable.passesOwnChecks(snapshot))));
    all.put("cluster", ClusterJson.cluster(snapshot));
    all.put("explain", ExplanationText.members(Explanation.of(view, snapshot.limits(), now)));
    all.put("lease", lease(snapshot));
    all.put("disks", disks(view));
    view.record()
        .filter(ClusterRecord::usesEtcd)
        .ifPresent(_ -> all.put("etcd_agents", agents(view)));
    view.record()
        .ifPresent(it -> {
          all.put("takes_backups", view.settings().backup().isPresent() && !it.followsSource());
          addRecord(all, it);
        });
    var failovers = FailoverJson.of(view);
    // The web UI has no table of causes of its own.
    for (var row : failovers) {
      var cause = String.valueOf(row.get("cause"));
      row.put("cause_text", DisplayText.cause(cause));
      if (row.get("kind") instanceof String kind) {
        row.put("kind_text", Failover.displayedKind(kind, cause));
      }
    }
    all.put(
        "failovers",
        failovers.subList(Math.max(0, failovers.size() - FAILOVERS_MAX), failovers.size()));
    return all;
  }

  /** Whether the agent still renews its view, as {@code /liveness} judges it. */
  public static boolean isCurrent(NodeView view, Duration now) {
    return HealthTable.isLive(
        Optional.of(new NodeSnapshot(view, now)), now, now, view.settings().ttl());
  }

  /** The cluster in an overview that was sent as JSON. */
  public static Optional<ClusterReport> clusterIn(JsonNode overview) {
    return ResponseJson.read(overview.path("cluster"), ClusterReport.class);
  }

  public static List<ClusterReport.Member> membersIn(JsonNode overview) {
    return clusterIn(overview).map(ClusterReport::members).orElse(List.of());
  }

  private static Map<String, Object> lease(NodeSnapshot snapshot) {
    var lease = new LinkedHashMap<String, Object>();
    snapshot.leader().map(NodeId::value).ifPresent(it -> lease.put("holder", it));
    lease.put("ttl_ms", snapshot.view().settings().ttl().toMillis());
    if (snapshot.holdsLock()) {
      lease.put("left_ms", snapshot.leaseLeft().toMillis());
    }
    return lease;
  }

  /**
   * With etcd, their silence shows only when a key expires, so the web UI listens to them itself.
   */
  private static List<String> agents(NodeView view) {
    return view.allMembers().stream()
        .filter(it -> view.statusIfReachable(it).filter(MemberStatus::runsMatriarch).isPresent())
        .map(NodeId::value)
        .toList();
  }

  private static Map<String, List<DiskSpace>> disks(NodeView view) {
    var disks = new TreeMap<String, List<DiskSpace>>();
    for (var node : view.allMembers()) {
      view.statusIfReachable(node)
          .flatMap(MemberStatus::disks)
          .ifPresent(it -> disks.put(node.value(), it));
    }
    return disks;
  }

  private static void addRecord(Map<String, Object> all, ClusterRecord record) {
    all.put("term", record.term());
    if (!record.followsSource()) {
      all.put("timeline", record.timeline());
    }
    var mode = SynchronousKeys.policy(record.config()).mode();
    var waits = new LinkedHashMap<String, Object>();
    waits.put("mode", mode.name().toLowerCase(Locale.ROOT));
    record
        .sync()
        .ifPresent(it -> {
          waits.put("copies", it.copies());
          waits.put("members", names(it));
        });
    all.put("synchronous", waits);
    all.putAll(settings(record));
  }

  /** The configuration and its version, both without secrets: a checksum would confirm a guess. */
  static Map<String, Object> settings(ClusterRecord record) {
    var shown =
        SettingsChange.JSON.convertValue(
            Secrets.hidden(SettingsChange.JSON.<JsonNode>valueToTree(ClusterJson.config(record))),
            new TypeReference<Map<String, Object>>() {});
    return new TreeMap<>(
        Map.of("settings", shown, "settings_version", SettingsChange.version(shown)));
  }

  private static List<String> names(SyncSet set) {
    return set.members().stream().map(it -> it.node().value()).distinct().sorted().toList();
  }

  private static Map<String, Object> json(HealthAssessment healthAssessment) {
    var json = new LinkedHashMap<String, Object>();
    json.put("weight", text(healthAssessment.weight()));
    json.put("headline", healthAssessment.headline());
    json.put("concerns", healthAssessment.concerns().stream().map(Overview::json).toList());
    var members = new LinkedHashMap<String, Object>();
    healthAssessment.members().forEach((node, it) -> members.put(node.value(), json(it)));
    json.put("members", members);
    return json;
  }

  private static JsonNode json(MemberHealth member) {
    return ResponseJson.MAPPER
        .createObjectNode()
        .put("weight", text(member.weight()))
        .put("state", member.state())
        .put("link", member.link().name().toLowerCase(Locale.ROOT));
  }

  private static String text(Optional<Severity> weight) {
    return weight.map(Severity::text).orElse("well");
  }

  private static JsonNode json(Condition concern) {
    return ResponseJson.MAPPER
        .<ObjectNode>valueToTree(ConditionReport.of(concern))
        .put("weight", concern.severity().text());
  }
}
