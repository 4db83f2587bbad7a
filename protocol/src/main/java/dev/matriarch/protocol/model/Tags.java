package dev.matriarch.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A member's {@code tags}: what it may be used for.
 *
 * @param values as configured, the known false ones left out; text, numbers and booleans
 * @param site the data center or availability zone of the member
 */
public record Tags(
    Map<String, Object> values,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> site) {
  /** The agent publishes this parameter of the member's own file as a tag. */
  public static final String DELAY = "recovery_min_apply_delay";

  public static final Tags NONE = new Tags(Map.of());

  private static final String AHEAD = "ahead_of_leader";
  private static final String UNSUPPORTED = "unsupported_setting";

  public Tags {
    values = OrderedCopy.map(values);
  }

  public Tags(Map<String, Object> values) {
    this(values, Optional.empty());
  }

  public Tags with(String key, Object value) {
    var all = new HashMap<>(values);
    all.put(key, value);
    return new Tags(all, site);
  }

  public Tags without(String key) {
    var all = new HashMap<>(values);
    all.remove(key);
    return new Tags(all, site);
  }

  /**
   * Adds what {@code nostream} and a delay imply. An explicit priority overrides what a delay
   * implies, so that a cluster in which every member has one can elect a leader.
   */
  public Tags withImplied() {
    var all = this;
    if (noStream() || (isDelayed() && !values.containsKey("failover_priority"))) {
      all = all.with("nofailover", true);
    }
    if (noStream() || (isDelayed() && !values.containsKey("sync_priority"))) {
      all = all.with("nosync", true);
    }
    return isDelayed() ? all.with("noloadbalance", true) : all;
  }

  /**
   * The tags in maintenance mode: the member is not promoted, not synchronous and not load
   * balanced.
   */
  public Tags inMaintenance() {
    return excluded("maintenance");
  }

  /** As {@link #inMaintenance}, for a standby that was ahead of the leader. */
  public Tags aheadOfLeader() {
    return excluded(AHEAD);
  }

  private Tags excluded(String reason) {
    var all = new HashMap<>(values);
    all.putAll(Map.of("nofailover", true, "nosync", true, "noloadbalance", true, reason, true));
    return new Tags(all, site);
  }

  /**
   * The tags of a member that still serves reads, but is neither promoted nor synchronous.
   *
   * @param setting the key of the dynamic configuration that its agent does not support with etcd
   */
  public Tags asBystander(String setting) {
    var all = new HashMap<>(values);
    all.putAll(Map.of("nofailover", true, "nosync", true, UNSUPPORTED, setting));
    return new Tags(all, site);
  }

  /** Why the agent itself has set {@code nofailover} and {@code nosync}; empty: it has not. */
  @JsonIgnore
  public Optional<String> imposedBecause() {
    if (!is("nofailover") || !is("nosync")) {
      return Optional.empty();
    }
    if (is(AHEAD)) {
      return Optional.of("its WAL has diverged from the leader's");
    }
    if (isPassive()) {
      return Optional.of(
          noStream() ? "it replays only the WAL archive (nostream)" : "it is a delayed replica");
    }
    return is("maintenance")
        ? Optional.of("it is in maintenance mode")
        : Optional.ofNullable(values.get(UNSUPPORTED))
            .map("the dynamic configuration has '%s', which is not supported with etcd"::formatted);
  }

  /** False with {@code nofailover: true}, or a {@code failover_priority} below 1. */
  @JsonIgnore
  public boolean mayLead() {
    return failoverPriority() > 0;
  }

  /** Among candidates with equal WAL the higher priority wins; 0 or less excludes the member. */
  @JsonIgnore
  public int failoverPriority() {
    if (values.get("nofailover") instanceof Boolean never) {
      return never ? 0 : Math.max(1, number("failover_priority", 1));
    }
    return number("failover_priority", 1);
  }

  /**
   * Standbys with a higher priority become synchronous first; 0 or less excludes the member, as
   * does {@code nosync: true}.
   */
  @JsonIgnore
  public int syncPriority() {
    if (values.get("nosync") instanceof Boolean never) {
      return never ? 0 : Math.max(1, number("sync_priority", 1));
    }
    return number("sync_priority", 1);
  }

  @JsonIgnore
  public boolean noLoadBalance() {
    return is("noloadbalance");
  }

  @JsonIgnore
  public boolean cloneFrom() {
    return is("clonefrom");
  }

  @JsonIgnore
  public Optional<NodeId> replicateFrom() {
    return Optional.ofNullable(values.get("replicatefrom"))
        .map(it -> it.toString().strip())
        .filter(it -> !it.isEmpty())
        .map(NodeId::new);
  }

  @JsonIgnore
  public boolean noStream() {
    return is("nostream");
  }

  @JsonIgnore
  public boolean isDelayed() {
    return values.containsKey(DELAY);
  }

  /** Whether it lags on purpose, and neither leads nor confirms commits. */
  @JsonIgnore
  public boolean isPassive() {
    return (noStream() || isDelayed()) && !mayLead() && syncPriority() <= 0;
  }

  private boolean is(String key) {
    return Boolean.TRUE.equals(values.get(key));
  }

  private int number(String key, int otherwise) {
    return values.get(key) instanceof Number number ? number.intValue() : otherwise;
  }
}
