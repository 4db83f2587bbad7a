package dev.matriarch.persistence.etcd.json;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Serializes the keys of a cluster. */
public final class KeyWriter {
  private KeyWriter() {}

  /**
   * A serialized change.
   *
   * @param key below the cluster's prefix
   * @param text absent to delete the key
   * @param lease the ID of the key's lease, or 0
   */
  public record Text(String key, Optional<String> text, long lease) {
    private Text(EtcdKey key, String text) {
      this(key.text(), Optional.of(text), 0);
    }
  }

  public static Text write(EtcdChange change) {
    return switch (change) {
      case EtcdChange.PutLeader(var name, var lease) ->
          new Text(EtcdKey.LEADER.text(), Optional.of(name), lease);
      case EtcdChange.Announce(var member, var lease) ->
          new Text(member(member.node()), Optional.of(MemberText.write(member)), lease);
      case EtcdChange.Withdraw(var member) -> new Text(member(member), Optional.empty(), 0);
      case EtcdChange.Initialize(var identifier) -> new Text(EtcdKey.INITIALIZE, identifier);
      case EtcdChange.Configure(var config) -> new Text(EtcdKey.CONFIG, LenientJson.write(config));
      case EtcdChange.PutStatus(var status) -> new Text(EtcdKey.STATUS, status(status));
      case EtcdChange.PutSync(var sync) -> new Text(EtcdKey.SYNC, sync(sync));
      case EtcdChange.PutHistory(var history) -> new Text(EtcdKey.HISTORY, history(history));
      case EtcdChange.PutFailover(var failover) -> new Text(EtcdKey.FAILOVER, failover(failover));
      case EtcdChange.PutFailsafe(var members) ->
          new Text(EtcdKey.FAILSAFE, LenientJson.write(byName(members)));
      case EtcdChange.Leave(var leaving) -> new Text(EtcdKey.MATRIARCH, leaving(leaving));
      case EtcdChange.Delete(var key) -> new Text(key.text(), Optional.empty(), 0);
    };
  }

  private static String member(NodeId name) {
    return "members/" + name;
  }

  /** As in Patroni, {@code slots} is omitted if there are none. */
  private static String status(StatusKey status) {
    var fields = LenientJson.JSON.createObjectNode().put("optime", status.end().bytes());
    if (!status.slots().isEmpty()) {
      var slots = fields.putObject("slots");
      status.slots().forEach((name, at) -> slots.put(name, at.bytes()));
    }
    if (status.lease().isPresent()
        || status.timeline().isPresent()
        || status.unbound().isPresent()) {
      var own = fields.putObject("matriarch");
      status.lease().ifPresent(it -> own.put("lease", it.toSeconds()));
      status.timeline().ifPresent(it -> own.put("timeline", it));
      status.unbound().ifPresent(it -> own.put("unbound", it.value()));
      status.reason().ifPresent(it -> own.put("reason", it));
    }
    if (!status.retained().isEmpty()) {
      var retained = fields.putArray("retain_slots");
      status.retained().forEach(retained::add);
    }
    status.site().ifPresent(it -> fields.put("current_site", it));
    return LenientJson.write(fields);
  }

  private static String sync(SyncKey sync) {
    var standbys =
        sync.standbys().stream().sorted().map(NodeId::value).collect(Collectors.joining(","));
    return LenientJson.write(
        LenientJson.JSON
            .createObjectNode()
            .put("leader", sync.leader().map(NodeId::value).orElse(null))
            .put("sync_standby", standbys.isEmpty() ? null : standbys)
            .put("quorum", sync.quorum()));
  }

  private static String history(List<HistoryRow> history) {
    var rows = LenientJson.JSON.createArrayNode();
    for (var it : history) {
      var row = rows.addArray().add(it.timeline()).add(it.fork().bytes()).add(it.reason());
      // The columns are positional, so a leader without a time would be read as the time.
      it.at()
          .ifPresent(at -> {
            row.add(at);
            it.leader().ifPresent(leader -> row.add(leader.value()));
          });
    }
    return LenientJson.write(rows);
  }

  private static String failover(FailoverKey order) {
    var fields = LenientJson.JSON.createObjectNode();
    order.leader().ifPresent(it -> fields.put("leader", it.value()));
    order.member().ifPresent(it -> fields.put("member", it.value()));
    order.site().ifPresent(it -> fields.put("site", it));
    order.scheduledAt().ifPresent(it -> fields.put("scheduled_at", it));
    return LenientJson.write(fields);
  }

  private static String leaving(LeavingKey leaving) {
    return LenientJson.write(Map.of("leaving", byName(leaving.members())));
  }

  private static <T> Map<String, T> byName(Map<NodeId, T> members) {
    return members.entrySet().stream()
        .collect(Collectors.toMap(it -> it.getKey().value(), Map.Entry::getValue));
  }
}
