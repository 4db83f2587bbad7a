package dev.matriarch.postgres.sql;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus.WalSender;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The lists within the one row of {@link StatusQuery}. */
final class StatusLists {
  /** A slot is read as a whole row, because its columns depend on the version. */
  static final String SLOTS =
      """
      SELECT json_agg(to_jsonb(s) || jsonb_build_object(
        'sender', (SELECT pid FROM pg_stat_replication
                    WHERE pid = s.active_pid AND state IN ('catchup', 'streaming')),
        'awaited', s.slot_name = ANY (string_to_array(translate(
          current_setting('synchronized_standby_slots', true), ' "', ''), ',')),
        'expiring', now() - (to_jsonb(s) ->> 'inactive_since')::timestamptz
          > nullif(current_setting('idle_replication_slot_timeout', true), '0')::interval / 2)
        ORDER BY s.slot_name) FROM pg_replication_slots s\
      """;

  private StatusLists() {}

  static List<WalSender> walSenders(Optional<String> json) throws SQLException {
    var senders = new ArrayList<WalSender>();
    for (var node : parse(json)) {
      senders.add(
          new WalSender(
              node.path("user").asText(""),
              node.path("application").asText(""),
              text(node, "address"),
              node.path("state").asText(""),
              node.path("syncState").asText(""),
              node.path("syncPriority").asInt(),
              text(node, "sent").map(Lsn::parse),
              text(node, "written").map(Lsn::parse),
              text(node, "flushed").map(Lsn::parse),
              text(node, "replayed").map(Lsn::parse)));
    }
    return List.copyOf(senders);
  }

  static List<ReplicationSlot> slots(Optional<String> json) throws SQLException {
    var slots = new ArrayList<ReplicationSlot>();
    for (var node : parse(json)) {
      slots.add(
          new ReplicationSlot(
              node.path("slot_name").asText(),
              node.path("active").asBoolean(),
              node.path("temporary").asBoolean(),
              text(node, "restart_lsn").map(Lsn::parse),
              node.path("wal_status").asText().equals("lost")
                  || node.path("conflicting").asBoolean()
                  || text(node, "invalidation_reason").isPresent(),
              Optional.of(node.path("sender")).filter(JsonNode::isInt).map(JsonNode::asInt),
              text(node, "xmin").or(() -> text(node, "catalog_xmin")).isPresent(),
              text(node, "catalog_xmin").map(Long::valueOf),
              node.path("awaited").asBoolean(),
              Optional.of(node)
                  .filter(it -> it.path("slot_type").asText().equals("logical"))
                  .map(StatusLists::decoding),
              node.path("expiring").asBoolean()));
    }
    return List.copyOf(slots);
  }

  private static ReplicationSlot.Decoding decoding(JsonNode slot) {
    return new ReplicationSlot.Decoding(
        slot.path("database").asText(""),
        slot.path("plugin").asText(""),
        slot.path("failover").asBoolean(),
        slot.path("synced").asBoolean(),
        text(slot, "confirmed_flush_lsn").map(Lsn::parse),
        Optional.of(slot.path("two_phase")).filter(JsonNode::isBoolean).map(JsonNode::asBoolean));
  }

  private static JsonNode parse(Optional<String> json) throws SQLException {
    try {
      return json.isPresent()
          ? PlainJson.MAPPER.readTree(json.get())
          : PlainJson.MAPPER.createArrayNode();
    } catch (JsonProcessingException e) {
      throw new SQLException("not valid JSON: " + json.orElse(""), e);
    }
  }

  private static Optional<String> text(JsonNode node, String field) {
    var value = node.path(field);
    return value.isTextual() ? Optional.of(value.asText()) : Optional.empty();
  }
}
