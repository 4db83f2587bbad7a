package dev.matriarch.persistence.store.json;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.HistoryRow;
import dev.matriarch.protocol.store.key.LeavingKey;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.SyncKey;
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
    private Text(StoreKey key, String text) {
      this(key.text(), Optional.of(text), 0);
    }
  }

  public static Text write(StoreChange change) {
    return switch (change) {
      case StoreChange.PutLeader(var name, var lease) ->
          new Text(StoreKey.LEADER.text(), Optional.of(name), lease);
      case StoreChange.Announce(var member, var lease) ->
          new Text(member(member.node()), Optional.of(MemberText.write(member)), lease);
      case StoreChange.Withdraw(var member) -> new Text(member(member), Optional.empty(), 0);
      case StoreChange.Initialize(var identifier) -> new Text(StoreKey.INITIALIZE, identifier);
      case StoreChange.Configure(var config) ->
          new Text(StoreKey.CONFIG, LenientJson.write(config));
      case StoreChange.PutStatus(var status) -> new Text(StoreKey.STATUS, status(status));
      case StoreChange.PutSync(var sync) -> new Text(StoreKey.SYNC, sync(sync));
      case StoreChange.PutHistory(var history) -> new Text(StoreKey.HISTORY, history(history));
      case StoreChange.PutFailover(var failover) -> new Text(StoreKey.FAILOVER, failover(failover));
      case StoreChange.PutFailsafe(var members) ->
          new Text(StoreKey.FAILSAFE, LenientJson.write(byName(members)));
      case StoreChange.Leave(var leaving) -> new Text(StoreKey.MATRIARCH, leaving(leaving));
      case StoreChange.Delete(var key) -> new Text(key.text(), Optional.empty(), 0);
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
