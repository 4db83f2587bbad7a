package dev.matriarch.persistence.etcd.json;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.dynamic.BareSlots;
import dev.matriarch.config.dynamic.PatroniNumbers;
import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Parses the keys of a cluster. An invalid key becomes an entry without a value, never an error.
 */
public final class KeyReader {
  private static final String MEMBERS = "members/";

  private final Map<String, StoredText> stored;

  private KeyReader(List<StoredText> stored) {
    this.stored =
        stored.stream()
            .collect(
                Collectors.toMap(
                    StoredText::key, it -> it, (_, newer) -> newer, LinkedHashMap::new));
  }

  /**
   * Reads all keys of a cluster.
   *
   * @param epoch see {@link EtcdKeys}
   */
  public static EtcdKeys read(long revision, long epoch, List<StoredText> stored) {
    return new KeyReader(stored).keys(revision, epoch);
  }

  private EtcdKeys keys(long revision, long epoch) {
    return new EtcdKeys(
        revision,
        epoch,
        entry(EtcdKey.INITIALIZE, Optional::of),
        text(EtcdKey.LEADER).map(it -> new LeaderKey(it.text(), it.lease(), it.created())),
        members(),
        entry(EtcdKey.CONFIG, it -> LenientJson.object(it).map(KeyReader::config)),
        entry(EtcdKey.FAILOVER, KeyReader::failover),
        entry(EtcdKey.SYNC, it -> LenientJson.object(it).map(KeyReader::sync)),
        entry(EtcdKey.HISTORY, it -> LenientJson.parse(it).flatMap(KeyReader::history)),
        entry(EtcdKey.STATUS, it -> LenientJson.parse(it).flatMap(KeyReader::status)),
        entry(EtcdKey.FAILSAFE, it -> LenientJson.object(it).map(KeyReader::addresses)),
        entry(EtcdKey.MATRIARCH, it -> LenientJson.object(it).flatMap(KeyReader::leaving)));
  }

  private Optional<StoredText> text(EtcdKey key) {
    return Optional.ofNullable(stored.get(key.text()));
  }

  private <T> Entry<T> entry(EtcdKey key, Function<String, Optional<T>> reader) {
    return text(key)
        .map(it -> new Entry<>(reader.apply(it.text()), it.modified()))
        .orElseGet(Entry::absent);
  }

  private Map<NodeId, MemberKey> members() {
    var result = new TreeMap<NodeId, MemberKey>();
    for (var key : stored.values()) {
      var name = key.key().startsWith(MEMBERS) ? key.key().substring(MEMBERS.length()) : "";
      if (!name.isBlank() && name.indexOf('/') < 0) {
        var member = new NodeId(name);
        result.put(member, MemberText.read(member, key));
      }
    }
    return result;
  }

  /** The first versions of Patroni wrote {@code leader:member}. */
  private static Optional<FailoverKey> failover(String text) {
    var json = LenientJson.parse(text);
    if (json.isEmpty() && !text.isBlank() && !text.contains("{")) {
      var names =
          Stream.of((text + ": ").split(":", -1))
              .map(String::strip)
              .map(it -> Optional.of(it).filter(name -> !name.isEmpty()).map(NodeId::new))
              .toList();
      return Optional.of(new FailoverKey(names.get(0), names.get(1), Optional.empty()));
    }
    return json.or(
            () -> Optional.of(text).filter(String::isBlank).map(_ -> LenientJson.JSON.nullNode()))
        .filter(it -> it.isObject() || it.isNull())
        .map(it ->
            new FailoverKey(
                LenientJson.name(it.path("leader")),
                LenientJson.name(it.path("member")),
                LenientJson.text(it.path("scheduled_at")),
                LenientJson.text(it.path("site"))));
  }

  private static SyncKey sync(JsonNode fields) {
    var standbys = new LinkedHashSet<NodeId>();
    var names = fields.path("sync_standby");
    LenientJson.text(names).stream()
        .flatMap(it -> Stream.of(it.split(",")))
        .map(String::strip)
        .filter(it -> !it.isEmpty())
        .map(NodeId::new)
        .forEach(standbys::add);
    return new SyncKey(
        LenientJson.name(fields.path("leader")),
        standbys,
        LenientJson.small(fields.path("quorum")).orElse(0));
  }

  /**
   * One invalid row makes the whole history unreadable, because the newest timeline is then
   * unknown.
   */
  private static Optional<List<HistoryRow>> history(JsonNode rows) {
    var result = new ArrayList<HistoryRow>();
    for (var row : rows) {
      var timeline = LenientJson.small(row.path(0));
      var fork = LenientJson.position(row.path(1));
      if (timeline.isEmpty() || fork.isEmpty()) {
        return Optional.empty();
      }
      result.add(
          new HistoryRow(
              timeline.get(),
              fork.get(),
              LenientJson.text(row.path(2)).orElse(""),
              LenientJson.text(row.path(3)),
              LenientJson.name(row.path(4))));
    }
    return rows.isArray() ? Optional.of(List.copyOf(result)) : Optional.empty();
  }

  /** A bare number is the WAL position, as in Patroni's older key {@code optime/leader}. */
  private static Optional<StatusKey> status(JsonNode written) {
    if (!written.isObject()) {
      return LenientJson.position(written).map(it -> new StatusKey(it, Map.of(), Set.of()));
    }
    var slots = new LinkedHashMap<String, Lsn>();
    for (var slot : written.path("slots").properties()) {
      LenientJson.position(slot.getValue()).ifPresent(it -> slots.put(slot.getKey(), it));
    }
    var retained = new LinkedHashSet<String>();
    written.path("retain_slots").forEach(it -> LenientJson.text(it).ifPresent(retained::add));
    return Optional.of(
        new StatusKey(
            LenientJson.position(written.path("optime")).orElse(Lsn.ZERO),
            slots,
            retained,
            Optional.of(written.path("matriarch").path("lease"))
                .filter(JsonNode::isIntegralNumber)
                .map(it -> Duration.ofSeconds(it.asLong())), // zero: released
            positive(written.path("matriarch").path("timeline")),
            LenientJson.name(written.path("matriarch").path("unbound")),
            LenientJson.text(written.path("matriarch").path("reason")),
            LenientJson.text(written.path("current_site"))));
  }

  private static Optional<Integer> positive(JsonNode number) {
    return Optional.of(number.asInt()).filter(it -> it > 0);
  }

  private static Map<NodeId, String> addresses(JsonNode members) {
    var result = new TreeMap<NodeId, String>();
    for (var member : members.properties()) {
      if (!member.getKey().isBlank()) {
        LenientJson.text(member.getValue())
            .ifPresent(it -> result.put(new NodeId(member.getKey()), it));
      }
    }
    return result;
  }

  private static Optional<LeavingKey> leaving(JsonNode fields) {
    var members = new TreeMap<NodeId, Endpoint>();
    for (var member : fields.path("leaving").properties()) {
      try {
        members.put(new NodeId(member.getKey()), Endpoint.parse(member.getValue().asText()));
      } catch (IllegalArgumentException e) {
        return Optional.empty();
      }
    }
    return members.isEmpty() ? Optional.empty() : Optional.of(new LeavingKey(members));
  }

  private static Map<String, Object> config(JsonNode json) {
    return PatroniNumbers.complete(
        BareSlots.restored(
            LenientJson.map(json),
            it -> json.path(it).propertyStream().map(Map.Entry::getKey).toList()));
  }
}
