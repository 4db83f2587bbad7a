package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.Voter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Limits losses to those that the protocol must tolerate: no rule can recover a commit whose copies
 * are all lost.
 *
 * <p>A node may lose its <b>data</b> if it is not the primary and, for each adoptable record, at
 * least <i>|M| − w + 1</i> members of the synchronous set <i>M</i> with <i>w</i> copies remain
 * intact. Another node is intact if its data directory, its voter state file and the record agree
 * on its incarnation. The same applies to a set that a leader is about to propose.
 *
 * <p>A node may lose its <b>voter state file</b>, or get an older one back, if it may lose its data
 * and the other nodes' current files are a quorum of each adoptable record.
 *
 * <p>A record is adoptable if any current or lost file, message or proposal has it, and it is not
 * older than the newest chosen record.
 */
final class Spare {
  private final Draft draft;
  private final int node;

  private Spare(Draft draft, int node) {
    this.draft = draft;
    this.node = node;
  }

  static boolean data(Draft draft, int node) {
    return new Spare(draft, node).data();
  }

  static boolean store(Draft draft, int node) {
    return new Spare(draft, node).store();
  }

  private boolean data() {
    var intact = intact();
    var sets =
        Stream.concat(
            adoptable().values().stream().flatMap(it -> it.sync().stream()), aboutToBeProposed());
    return !draft.pg(node).isPrimary()
        && sets.allMatch(
            it -> it.members().stream().filter(intact::contains).count() >= it.readQuorum());
  }

  private boolean store() {
    var others = new HashSet<Voter>();
    for (var other = 0; other < Scene.NODES.size(); other++) {
      if (other != node) {
        others.add(draft.site(other).disk().voter());
      }
    }
    return data() && adoptable().values().stream().allMatch(it -> it.isQuorum(others));
  }

  private Set<Incarnation> intact() {
    var intact = new HashSet<Incarnation>();
    for (var other = 0; other < Scene.NODES.size(); other++) {
      var known = draft.site(other).disk().incarnation();
      if (other != node
          && !draft.pg(other).isEmpty()
          && draft.pg(other).incarnation() == known.number()) {
        intact.add(known);
      }
    }
    return intact;
  }

  private Stream<SyncSet> aboutToBeProposed() {
    var sets = new HashSet<SyncSet>();
    for (var leader = 0; leader < Scene.NODES.size(); leader++) {
      if (draft.site(leader).stage() == Site.Stage.SETTING) {
        sets.addAll(draft.pg(leader).settings());
      }
    }
    return sets.stream();
  }

  private Map<Version, ClusterRecord> adoptable() {
    var known = new HashMap<Version, ClusterRecord>();
    for (var holder = 0; holder < Scene.NODES.size(); holder++) {
      var site = draft.site(holder);
      add(known, site.disk().accepted());
      site.lost().ifPresent(it -> add(known, it.accepted()));
      switch (site.state().role()) {
        case ElectionRole.Preparing it ->
            it.promises().values().forEach(promise -> add(known, promise.accepted()));
        case ElectionRole.Accepting it -> add(known, Optional.of(it.proposal().value()));
        case ElectionRole.Leading it -> {
          add(known, Optional.of(it.chosen()));
          add(known, it.proposal().map(ElectionRole.Proposal::value));
        }
        case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ -> {}
      }
    }
    draft.mails().forEach(mail -> add(known, carried(mail.message())));
    var newest = draft.ledger().chosen().stream().max(Version::compareTo).orElse(Version.NONE);
    known.keySet().removeIf(it -> it.compareTo(newest) < 0);
    return known;
  }

  private static Optional<VersionedRecord> carried(ElectionMessage message) {
    return switch (message) {
      case ElectionMessage.Accept(var value) -> Optional.of(value);
      case ElectionMessage.Inherit(var value) -> Optional.of(value);
      case ElectionMessage.Promise it -> it.accepted();
      case ElectionMessage.Prepare _,
          ElectionMessage.Refused _,
          ElectionMessage.Accepted _,
          ElectionMessage.Beat _,
          ElectionMessage.Granted _,
          ElectionMessage.PreVote _,
          ElectionMessage.Opinion _,
          ElectionMessage.Release _,
          ElectionMessage.Yield _ ->
          Optional.empty();
    };
  }

  private static void add(Map<Version, ClusterRecord> known, Optional<VersionedRecord> value) {
    value.ifPresent(it -> known.put(it.version(), it.record()));
  }
}
