package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** The events between two views of a cluster, as text for the web UI and {@code top}. */
public final class ClusterEvents {
  private ClusterEvents() {}

  /** The events in logical order, as sentences without a final period. */
  public static List<String> between(NodeView before, NodeView after) {
    var events = new ArrayList<String>();
    var nodes = new TreeSet<>(before.allMembers());
    nodes.addAll(after.allMembers());
    for (var node : nodes) {
      if (before.statusIfReachable(node).isPresent() && after.statusIfReachable(node).isEmpty()) {
        events.add(node + " became unreachable");
      }
    }
    leadership(before, after).ifPresent(events::add);
    for (var node : nodes) {
      after
          .statusIfReachable(node)
          .ifPresent(it -> events.addAll(member(before.statusIfReachable(node), it)));
    }
    settings(before.settings(), after.settings()).ifPresent(events::add);
    return events;
  }

  private static Optional<String> leadership(NodeView before, NodeView after) {
    var term = after.record().map(ClusterRecord::term).orElse(0L);
    if (after.leader().isEmpty()) {
      return before.leader().map(it -> "No leader: %s was lost or stepped down".formatted(it));
    }
    return before.leader().equals(after.leader())
        ? Optional.empty()
        : after.leader().map(it -> "%s was elected leader in term %d".formatted(it, term));
  }

  private static List<String> member(Optional<MemberStatus> before, MemberStatus after) {
    if (before.isEmpty()) {
      return List.of(after.node() + " became reachable");
    }
    var old = before.get();
    var events = new ArrayList<String>();
    var node = after.node();
    if (!ExplanationFacts.isPrimary(old) && ExplanationFacts.isPrimary(after)) {
      events.add("%s is accepting writes%s".formatted(node, on(after)));
    }
    if (old.state() != after.state() && after.state() != PgState.RUNNING) {
      events.add("%s: PostgreSQL state changed to %s".formatted(node, after.state().text()));
    }
    if (!ExplanationFacts.streams(old) && ExplanationFacts.streams(after)) {
      events.add("%s is streaming%s".formatted(node, on(after)));
    }
    work(node, old.rebuilding(), after.rebuilding()).ifPresent(events::add);
    after
        .trouble()
        .filter(_ -> old.trouble().isEmpty())
        .ifPresent(it -> events.add("%s: %s".formatted(node, it)));
    var failed = old.rehearsal().flatMap(Rehearsal::failure).isPresent();
    if (failed && after.rehearsal().equals(Optional.of(Rehearsal.PASSED))) {
      events.add(node + " passes the failover rehearsal again");
    } else if (!failed) {
      after.rehearsal().flatMap(Rehearsal::failure).ifPresent(it -> events.add(node + " " + it));
    }
    if (!old.pendingRestart() && after.pendingRestart()) {
      events.add(node + " has a pending restart");
    }
    return List.copyOf(events);
  }

  private static String on(MemberStatus member) {
    return member.timeline().map(" on timeline %d"::formatted).orElse("");
  }

  private static Optional<String> work(
      NodeId node, Optional<Rebuilding> before, Optional<Rebuilding> after) {
    if (after.isEmpty()) {
      return before.map(
          it -> "The %s of %s has ended".formatted(it.rewinds() ? "rewind" : "clone", node));
    }
    var work = after.get();
    var isSame =
        before.isPresent()
            && before.get().amount().restore().isPresent() == work.amount().restore().isPresent();
    return isSame
        ? Optional.empty()
        : Optional.of("%s is being %s: %s".formatted(node, work.action(), work.because()));
  }

  private static Optional<String> settings(DynamicSettings before, DynamicSettings after) {
    if (before.pause() != after.pause()) {
      return Optional.of(after.pause() ? "The cluster was paused" : "The cluster was resumed");
    }
    return before.equals(after)
        ? Optional.empty()
        : Optional.of("The dynamic configuration was changed");
  }
}
