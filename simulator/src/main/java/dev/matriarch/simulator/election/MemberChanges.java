package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.MemberMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * In some runs an operator removes, adds and moves members during the faults, and edits no other
 * member's file. A message arrives only if its sender knows the receiver's current address.
 */
public final class MemberChanges {
  private static final long RETRY_US = 500_000;
  private static final int RETRIES_MAX = 100;

  private final ElectionWorld world;
  private final SortedMap<NodeId, Endpoint> addresses = new TreeMap<>();
  private final Map<NodeId, KnownMembers> known = new HashMap<>();
  private final Map<Voter, Long> lastRanUs = new HashMap<>();
  private int nextPort = 1;

  MemberChanges(ElectionWorld world) {
    this.world = world;
  }

  /** Before the run. */
  public void begin(long seed) {
    var dice = new Dice(Long.rotateLeft(seed, 29));
    if ((world.mutation == Mutation.NONE && !dice.hits(0.25)) || world.setup.isOnlyDisturbed()) {
      return;
    }
    world.members().forEach(it -> addresses.put(it, newAddress(it)));
    world
        .members()
        .forEach(it ->
            known.put(it, KnownMembers.atStart(it, new TreeMap<>(addresses), MemberList.NONE)));
    operate(dice);
  }

  private Endpoint newAddress(NodeId node) {
    return new Endpoint(node.value(), nextPort++);
  }

  /** It does not wait for the member to stop: the election must cope. */
  private void operate(Dice dice) {
    world.faults.soon(
        dice.between(10_000, 2_000_000),
        () -> {
          moveHosts();
          var node = dice.of(List.copyOf(world.members()));
          ask(node, Optional.of(newAddress(node)).filter(_ -> dice.hits(0.7)));
          operate(dice);
        });
  }

  private void ask(NodeId node, Optional<Endpoint> address) {
    for (var host : world.hosts()) {
      host.lease()
          .filter(it -> it.record().systemIdentifier().isPresent())
          .ifPresent(lease -> {
            var before = of(host.id);
            world.faults.note(
                host,
                address
                    .map(it -> "an operator lists %s at %s".formatted(node, it))
                    .orElse("an operator removes " + node));
            var id = host.agent.ask(before.change(node, address, lease.record().term()));
            var listed =
                before.members().containsKey(node)
                    ? MemberMark.MEMBER_MOVED
                    : MemberMark.MEMBER_ADDED;
            world.time.after(
                RETRY_US,
                () ->
                    world
                        .referee
                        .verdict(id)
                        .filter(ElectionEffect.Verdict.Chosen.class::isInstance)
                        .ifPresent(_ ->
                            world.marks.reached(
                                address.isPresent() ? listed : MemberMark.MEMBER_REMOVED)));
          });
    }
  }

  /** Checks that a leader proposes a removal only while the remaining voters are a quorum. */
  void stepped(ElectionState before, ElectionState after) {
    if (known.isEmpty()) {
      return;
    }
    lastRanUs.put(after.voter().voter(), world.time.nowUs());
    if (!(before.role() instanceof ElectionRole.Leading
            && after.role() instanceof ElectionRole.Leading)
        || before.voter().version().equals(after.voter().version())) {
      return;
    }
    var record = after.voter().record().orElseThrow();
    var list = record.memberList();
    if (before.voter().record().orElseThrow().voters().stores().keySet().stream()
        .anyMatch(list::hasRemoved)) {
      // The leader cannot know of a failure since its last heartbeats.
      var sinceUs = world.time.nowUs() - world.setup.longTtlMs() * 1000;
      var remaining =
          lastRanUs.entrySet().stream()
              .filter(it -> it.getValue() >= sinceUs && !list.hasRemoved(it.getKey().node()))
              .map(Map.Entry::getKey)
              .toList();
      Violation.require(record.isQuorum(remaining), () -> "a removal costs the quorum: " + record);
    }
  }

  /** A new agent knows only its files, and not where the previous one has heard the others. */
  void agentStarts(NodeId node) {
    if (!known.isEmpty()) {
      known.put(node, saved(node));
    }
  }

  /** What {@code recover-majority} reads from the files of this member. */
  KnownMembers saved(NodeId node) {
    return known.isEmpty()
        ? KnownMembers.atStart(
            node, new TreeMap<>(Map.of(node, world.host(node).address)), MemberList.NONE)
        : KnownMembers.atStart(node, of(node).file(), of(node).chosen());
  }

  /** Gives each host the address that the cluster has for it, and changes that host's own file. */
  private void moveHosts() {
    newest()
        .addresses()
        .forEach((node, address) -> {
          if (!address.equals(addresses.put(node, address))) {
            world.faults.note(world.host(node), "moves to " + address);
            var old = of(node);
            var file = new TreeMap<>(old.file());
            file.put(node, address);
            known.put(
                node,
                new KnownMembers(
                    node,
                    file,
                    old.chosen(),
                    old.recorded(),
                    old.elsewhere(),
                    old.voters(),
                    old.heardAt()));
          }
        });
  }

  MemberList newest() {
    return Stream.concat(
            known.values().stream().map(KnownMembers::chosen),
            world.referee.newestChosen().map(ClusterRecord::memberList).stream())
        .max(Comparator.comparingLong(MemberList::revision))
        .orElse(MemberList.NONE);
  }

  /** After the faults, the operator completes the moves and adds the removed members again. */
  void end() {
    for (var retry = 0; retry < RETRIES_MAX && !known.isEmpty(); retry++) {
      var attempt = retry;
      world.time.after(retry * RETRY_US, () -> listMissing(attempt));
    }
  }

  /** It tries them in turn, because the quorum may need one before another can be changed. */
  private void listMissing(int attempt) {
    moveHosts();
    var missing = world.members().stream().filter(this::isMissing).toList();
    if (!missing.isEmpty()) {
      var subject = subjectToList(missing.get(attempt % missing.size()));
      ask(subject, Optional.ofNullable(addresses.get(subject)));
    }
  }

  /** It was removed, or the survivor of a majority loss had missed its move. */
  private boolean isMissing(NodeId member) {
    return newest().hasRemoved(member)
        || world.referee.isRemoved(world.host(member))
        || (!newest().addresses().containsKey(member)
            && !world.members().stream().allMatch(from -> reaches(from, member)));
  }

  /** The leader cannot change itself, but its change of any other member lists it too. */
  private NodeId subjectToList(NodeId member) {
    return world.host(member).lease().isEmpty()
        ? member
        : world.members().stream().filter(it -> !it.equals(member)).findFirst().orElseThrow();
  }

  /** The members for the election of this agent, which now has this view. */
  SortedSet<NodeId> shown(NodeId node, LeaseView lease) {
    if (known.isEmpty()) {
      return world.members();
    }
    lease
        .known()
        .ifPresent(it -> known.put(node, of(node).withRecord(it, lease instanceof LeaseView.Mine)));
    return new TreeSet<>(of(node).addresses().keySet());
  }

  boolean reaches(NodeId from, NodeId to) {
    return known.isEmpty() || Objects.equals(of(from).addresses().get(to), addresses.get(to));
  }

  /**
   * Called when a status is sent. The result delivers its list, and says whether the status is
   * accepted.
   */
  Predicate<ElectionHost> announcement(NodeId from) {
    if (known.isEmpty()) {
      return _ -> true;
    }
    var sender = of(from);
    var address = Objects.requireNonNull(addresses.get(from));
    return to -> {
      if (to.agent.isUp()) {
        var couldReply = reaches(to.id, from);
        known.put(
            to.id,
            of(to.id)
                .withChosen(sender.chosen())
                .withUnconfirmed(sender.unconfirmed())
                .withHeard(from, address));
        if (!couldReply && reaches(to.id, from)) {
          world.marks.reached(MemberMark.SENDER_FOUND_BY_ITS_LIST);
        }
      }
      return !of(to.id).list().hasRetired(from, address);
    };
  }

  private KnownMembers of(NodeId node) {
    return Objects.requireNonNull(known.get(node));
  }
}
