package dev.matriarch.protocol.lifecycle.state.heard;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.IncarnationName;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What the other members report about themselves.
 *
 * @param all the members that are reachable
 * @param witnesses members without PostgreSQL, reachable or not
 * @param addresses the last known PostgreSQL address of each member, reachable or not
 * @param tags the last known tags of each member, reachable or not
 * @param positions the last WAL position that each member has reported, reachable or not
 * @param atLook the leader's status when the last local observation ended
 * @param beforeLook the same for the observation before
 */
@RecordBuilder
public record HeardMembers(
    SortedMap<NodeId, MemberStatus> all,
    Set<NodeId> witnesses,
    SortedMap<NodeId, Endpoint> addresses,
    Map<NodeId, Tags> tags,
    Map<Incarnation, Position> positions,
    Optional<MemberStatus> atLook,
    Optional<MemberStatus> beforeLook)
    implements HeardMembersBuilder.With {
  public static final HeardMembers NOBODY =
      new HeardMembers(
          new TreeMap<>(),
          Set.of(),
          new TreeMap<>(),
          Map.of(),
          Map.of(),
          Optional.empty(),
          Optional.empty());

  public HeardMembers heard(SortedMap<NodeId, MemberStatus> now) {
    var without = new HashSet<>(witnesses);
    var at = new TreeMap<>(addresses);
    var tagged = new HashMap<>(tags);
    var reached = new HashMap<>(positions);
    for (var status : now.values()) {
      tagged.put(status.node(), status.tags());
      if (status.incarnation().isPresent()
          && status.timeline().isPresent()
          && status.newest().isPresent()) {
        reached.keySet().removeIf(it -> it.node().equals(status.node()));
        reached.put(
            new Incarnation(status.node(), status.incarnation().get()),
            new Position(status.timeline().get(), status.newest().get()));
      }
      if (status.postgres().isEmpty()) {
        without.add(status.node());
      } else {
        without.remove(status.node());
        at.put(status.node(), status.postgres().get());
      }
    }
    return new HeardMembers(now, without, at, tagged, reached, atLook, beforeLook);
  }

  /** Without what is remembered of removed members. */
  public HeardMembers withoutRemoved(MemberList list) {
    var at = new TreeMap<>(addresses);
    var tagged = new HashMap<>(tags);
    var reached = new HashMap<>(positions);
    reached.keySet().removeIf(it -> list.hasRemoved(it.node()));
    Stream.of(at.keySet(), tagged.keySet())
        .forEach(it -> it.removeIf(node -> list.hasRemoved(node) && !all.containsKey(node)));
    return with().addresses(at).tags(tagged).positions(reached).build();
  }

  /** A local observation has ended. Observations do not overlap. */
  public HeardMembers looked(Optional<MemberStatus> leader) {
    return with().atLook(leader).beforeLook(atLook).build();
  }

  /**
   * The end of the leader's WAL as reported before the last observation began. Against a newer one,
   * a standby would seem to lack what was written in between.
   */
  public Optional<Lsn> endOf(NodeId leader) {
    return beforeLook.filter(it -> it.node().equals(leader)).flatMap(MemberStatus::newest);
  }

  /** Whether a majority is reachable, counting this node, and no member knows of a cluster. */
  public boolean knowNoCluster(NodeId self, Set<NodeId> configured) {
    var heard = new HashSet<>(all.keySet());
    heard.add(self);
    heard.retainAll(configured);
    return heard.size() > configured.size() / 2
        && all.values().stream().allMatch(it -> it.cluster().isEmpty());
  }

  /** The members that report that they stream. */
  public Set<NodeId> streaming() {
    var streaming = new HashSet<NodeId>();
    all.forEach((node, status) -> {
      if (status.streams()) {
        streaming.add(node);
      }
    });
    return streaming;
  }

  /** The member that streams from this WAL sender. A backup does so under its program's name. */
  public Optional<NodeId> servedBy(InstanceStatus.WalSender sender) {
    var name = sender.applicationName();
    if (name.isBlank() || !sender.state().equals("streaming")) {
      return Optional.empty();
    }
    var node = IncarnationName.parse(name).map(it -> it.node()).orElseGet(() -> new NodeId(name));
    return Optional.of(node).filter(it -> all.containsKey(it));
  }

  /** The last known site of each member; empty text for one without. */
  public Map<NodeId, String> sites() {
    var sites = new HashMap<NodeId, String>();
    tags.forEach((member, its) -> sites.put(member, its.site().orElse("")));
    return sites;
  }

  public Optional<MemberStatus> of(NodeId node) {
    return Optional.ofNullable(all.get(node));
  }

  public Optional<Endpoint> addressOf(NodeId node) {
    return Optional.ofNullable(addresses.get(node));
  }

  /** The member whose PostgreSQL listens there. */
  public Optional<NodeId> nodeAt(Endpoint endpoint) {
    for (var entry : addresses.entrySet()) {
      if (entry.getValue().equals(endpoint)) {
        return Optional.of(entry.getKey());
      }
    }
    return Optional.empty();
  }

  /** The flushed positions of the members that stream from a server with this status. */
  public Map<NodeId, Lsn> confirmed(Optional<InstanceStatus> status) {
    var confirmed = new HashMap<NodeId, Lsn>();
    for (var sender : status.map(InstanceStatus::walSenders).orElse(List.of())) {
      servedBy(sender).ifPresent(node -> sender.flushed().ifPresent(it -> confirmed.put(node, it)));
    }
    return confirmed;
  }
}
