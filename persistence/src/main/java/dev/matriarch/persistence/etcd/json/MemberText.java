package dev.matriarch.persistence.etcd.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.config.section.TagsSection;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The JSON of a member key. Matriarch writes Patroni's fields, and its complete status in one more
 * field, which Patroni ignores.
 */
final class MemberText {
  /**
   * The Patroni version that Matriarch reports. Patroni adapts to the lowest version among the
   * members: below 2.1 it writes the leader's position to another key, and below 4.0 it does not
   * trust the leader's slots.
   */
  static final String PATRONI = "4.1.4";

  private static final String OURS = "matriarch";

  private static final Set<String> PRIORITIES = Set.of("failover_priority", "sync_priority");

  private MemberText() {}

  static String write(MemberStatus member) {
    var fields = LenientJson.JSON.createObjectNode();
    member.postgres().ifPresent(it -> fields.put("conn_url", ConnectionUrl.of(it)));
    fields.put("api_url", member.apiUrl());
    // Patroni has no state for pg_rewind, during which the server counts as stopped.
    var copies = member.rebuilding().filter(it -> !it.rewinds()).map(Rebuilding::state);
    fields.put("state", copies.orElse(member.state().text()));
    fields.put("role", member.role().text());
    fields.put("version", PATRONI);
    if (member.role() == PgRole.PRIMARY && !member.ready()) {
      fields.put("checkpoint_after_promote", false);
    }
    member.newest().ifPresent(it -> fields.put("xlog_location", it.bytes()));
    member.received().ifPresent(it -> fields.put("receive_lsn", it.bytes()));
    member.replayed().ifPresent(it -> fields.put("replay_lsn", it.bytes()));
    member.replicationState().ifPresent(it -> fields.put("replication_state", it));
    member.timeline().ifPresent(it -> fields.put("timeline", it));
    if (!member.tags().values().isEmpty()) {
      fields.set("tags", LenientJson.JSON.valueToTree(member.tags().values()));
    }
    member.tags().site().ifPresent(it -> fields.put("site", it));
    if (member.pendingRestart()) {
      fields.put("pending_restart", true);
      member.pendingParameters().ifPresent(it -> writeReasons(fields, it));
    }
    member
        .scheduledRestart()
        .ifPresent(it -> fields.set("scheduled_restart", LenientJson.JSON.valueToTree(it)));
    if (member.paused()) {
      fields.put("pause", true);
    }
    fields.set(OURS, LenientJson.JSON.valueToTree(member));
    return LenientJson.write(fields);
  }

  private static void writeReasons(ObjectNode fields, List<PendingParameter> parameters) {
    var reasons = fields.putObject("pending_restart_reason");
    parameters.forEach(it ->
        reasons
            .putObject(it.name())
            .put("old_value", it.oldValue())
            .put("new_value", it.newValue()));
  }

  /** A key that cannot be parsed still counts as a member. */
  static MemberKey read(NodeId name, StoredText stored) {
    var fields = fields(stored.text());
    var own = fields.path(OURS);
    return new MemberKey(
        ownFormat(name, own).orElseGet(() -> status(name, fields)), own.isObject(), stored.lease());
  }

  private static JsonNode fields(String text) {
    if (text.startsWith("postgres")) {
      var fields = LenientJson.JSON.createObjectNode().put("conn_url", text);
      ConnectionUrl.apiUrl(text).ifPresent(it -> fields.put("api_url", it));
      return fields;
    }
    return LenientJson.object(text).orElseGet(LenientJson.JSON::createObjectNode);
  }

  private static Optional<MemberStatus> ownFormat(NodeId name, JsonNode own) {
    try {
      return own.isObject()
          ? Optional.of(LenientJson.JSON.treeToValue(own, MemberStatus.class))
              .filter(it -> it.node().equals(name))
          : Optional.empty();
    } catch (JsonProcessingException | RuntimeException e) {
      // Written by an incompatible version: fall back to Patroni's fields.
      return Optional.empty();
    }
  }

  private static MemberStatus status(NodeId name, JsonNode fields) {
    var written = LenientJson.text(fields.path("role")).orElse("");
    var role = role(written);
    var state = state(fields);
    var newest = LenientJson.position(fields.path("xlog_location"));
    var replayed = LenientJson.position(fields.path("replay_lsn"));
    var received =
        Stream.of(LenientJson.position(fields.path("receive_lsn")).or(() -> newest), replayed)
            .flatMap(Optional::stream)
            .max(Lsn::compareTo);
    var leads = role == PgRole.PRIMARY;
    // Patroni's standby leader never runs that checkpoint, and keeps reporting it as missing.
    var isCheckpointed =
        leads && !written.equals("promoted") && !fields.has("checkpoint_after_promote");
    // Until its promotion ends, Patroni reports the old timeline. No promotion leads to the first.
    var firstTimeline = written.equals("promoted") ? 2 : 1;
    return MemberStatus.builder(name)
        .version(LenientJson.text(fields.path("version")).orElse(""))
        .apiUrl(LenientJson.text(fields.path("api_url")).orElse(""))
        .postgres(postgres(fields))
        .state(state)
        .role(role)
        .timeline(LenientJson.small(fields.path("timeline")).filter(it -> it >= firstTimeline))
        .location(newest.filter(_ -> leads))
        .received(received.filter(_ -> !leads))
        .replayed(replayed.filter(_ -> !leads))
        .replicationState(LenientJson.text(fields.path("replication_state")).filter(_ -> !leads))
        .tags(new Tags(tags(fields.path("tags")), LenientJson.text(fields.path("site"))))
        .pendingRestart(LenientJson.isTrue(fields.path("pending_restart")))
        .paused(LenientJson.isTrue(fields.path("pause")))
        .ready(state == PgState.RUNNING && (role == PgRole.STANDBY_LEADER || isCheckpointed))
        .incarnation(Optional.of(Incarnation.OF_MEMBER))
        .pendingParameters(pendingParameters(fields.path("pending_restart_reason")))
        .scheduledRestart(scheduledRestart(fields.path("scheduled_restart")))
        .build();
  }

  private static PgRole role(String text) {
    return switch (text) {
      case "master", "primary", "promoted" -> PgRole.PRIMARY;
      case "replica" -> PgRole.REPLICA;
      case "standby_leader" -> PgRole.STANDBY_LEADER;
      case "demoted" -> PgRole.DEMOTED;
      default -> PgRole.UNINITIALIZED;
    };
  }

  private static PgState state(JsonNode fields) {
    var text = LenientJson.text(fields.path("state")).orElse("");
    return Arrays.stream(PgState.values())
        .filter(it -> it.text().equals(text))
        .findFirst()
        .orElse(PgState.STOPPED);
  }

  private static Optional<Endpoint> postgres(JsonNode fields) {
    var parts = fields.path("conn_kwargs");
    return LenientJson.text(fields.path("conn_url"))
        .flatMap(ConnectionUrl::read)
        .or(() ->
            LenientJson.text(parts.path("host"))
                .flatMap(it ->
                    ConnectionUrl.endpoint(
                        it, LenientJson.small(parts.path("port")).orElse(5432))));
  }

  private static Map<String, Object> tags(JsonNode written) {
    var values = new HashMap<String, Object>();
    for (var tag : written.properties()) {
      var key = tag.getKey();
      if (TagsSection.FLAGS.contains(key)) {
        values.put(key, LenientJson.isTrue(tag.getValue()));
      } else if (PRIORITIES.contains(key)) {
        // Patroni treats a value that is not a number as 1.
        values.put(
            key, LenientJson.small(tag.getValue()).orElse(isBelowZero(tag.getValue()) ? 0 : 1));
      } else if (tag.getValue().isValueNode() && !tag.getValue().isNull()) {
        values.putAll(Map.of(key, plain(tag.getValue())));
      }
    }
    return values;
  }

  private static boolean isBelowZero(JsonNode value) {
    return value.asDouble() < 0;
  }

  private static Object plain(JsonNode value) {
    return value.isBoolean()
        ? value.booleanValue()
        : value.isNumber() ? value.numberValue() : value.asText();
  }

  private static Optional<List<PendingParameter>> pendingParameters(JsonNode reasons) {
    return Optional.of(
            reasons.properties().stream()
                .map(it ->
                    new PendingParameter(
                        it.getKey(),
                        it.getValue().path("old_value").asText(""),
                        it.getValue().path("new_value").asText("")))
                .toList())
        .filter(it -> !it.isEmpty());
  }

  private static Optional<Map<String, Object>> scheduledRestart(JsonNode written) {
    var shown = LenientJson.map(written);
    // Internal to Patroni, which detects an intervening restart with it.
    shown.remove("postmaster_start_time");
    return Optional.of(shown).filter(it -> !it.isEmpty());
  }
}
