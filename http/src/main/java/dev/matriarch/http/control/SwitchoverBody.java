package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.SitePolicy;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.util.Optional;

/**
 * The body of {@code POST /switchover} and {@code POST /failover}, with Patroni's keys and texts.
 */
sealed interface SwitchoverBody {
  enum Field implements BodyField {
    LEADER,
    CANDIDATE,
    MEMBER,
    SITE,
    SCHEDULED_AT,
    NO_FETCH
  }

  record Wrong(int status, String why) implements SwitchoverBody {}

  record Now(SwitchoverRequest request) implements SwitchoverBody {}

  record Later(SwitchoverSchedule schedule) implements SwitchoverBody {}

  static SwitchoverBody read(Kind kind, JsonNode json, Optional<NodeView> view, Instant now) {
    var leader = Field.LEADER.textIn(json).map(NodeId::new);
    var candidate =
        Field.CANDIDATE
            .textIn(json)
            .map(NodeId::new)
            .or(() -> Field.MEMBER.textIn(json).map(NodeId::new));
    var scheduled = Field.SCHEDULED_AT.textIn(json);
    if (kind == Kind.FAILOVER && candidate.isEmpty()) {
      return new Wrong(400, "Failover could be performed only to a specific candidate");
    }
    if (kind == Kind.SWITCHOVER && leader.isEmpty()) {
      return new Wrong(400, "Switchover could be performed only from a specific leader");
    }
    if (scheduled.isPresent() && kind == Kind.FAILOVER) {
      return new Wrong(400, "Failover can't be scheduled");
    }
    var noFetch = Field.NO_FETCH.in(json);
    if (!noFetch.isMissingNode() && !noFetch.isBoolean()) {
      return new Wrong(400, "no_fetch must be true or false");
    }
    var at = ScheduledTime.parse(scheduled.orElse("now"), now);
    if (at instanceof ScheduledTime.Invalid(var lacksZone, var why)) {
      return new Wrong(lacksZone ? 400 : 422, why);
    }
    var refusal = Request.SWITCHOVER_TO_ANY.refusal(view.map(NodeView::mode).orElse(Mode.RUNNING));
    if (candidate.isEmpty() && refusal.isPresent()) {
      return new Wrong(400, refusal.get());
    }
    if (leader.isPresent() && leader.equals(candidate)) {
      return new Wrong(400, "Switchover target and source are the same");
    }
    var site = Field.SITE.textIn(json);
    var named = view.flatMap(it -> candidate.flatMap(it::statusIfReachable));
    if (site.isPresent() && named.filter(it -> !it.tags().site().equals(site)).isPresent()) {
      return new Wrong(400, "%s is not on site %s".formatted(candidate.orElseThrow(), site.get()));
    }
    var chosenOn = site.filter(_ -> candidate.isEmpty());
    var leading = view.flatMap(it -> it.leader().flatMap(it::statusIfReachable));
    if (chosenOn.isPresent() && leading.filter(SitePolicy::ignoresRequestedSite).isPresent()) {
      return new Wrong(
          400, "the leader's version cannot choose a site. Name a candidate on that site.");
    }
    if (at instanceof ScheduledTime.Later(var text)) {
      if (chosenOn.isPresent()) {
        return new Wrong(
            400, "a switchover to a site cannot be scheduled. Name a candidate on that site.");
      }
      var planned = new ScheduledSwitchover(text, leader.orElseThrow(), candidate);
      return new Later(new SwitchoverSchedule(Optional.of(planned)));
    }
    var switched = leader.isPresent() ? Kind.SWITCHOVER : Kind.FAILOVER;
    return new Now(
        new SwitchoverRequest(switched, leader, candidate, noFetch.asBoolean(), chosenOn));
  }
}
