package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.StandbyCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** A change of the cluster record. */
public sealed interface RecordChange {

  ClusterRecord apply(ClusterRecord record);

  /**
   * Records the system identifier once the database cluster exists.
   *
   * @param timeline the timeline of the data, which may be above the record's if it came from a
   *     backup
   */
  record Identify(String systemIdentifier, int timeline) implements RecordChange {
    /** On the record's own timeline. */
    public Identify(String systemIdentifier) {
      this(systemIdentifier, 0);
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      var identified = record.withSystemIdentifier(systemIdentifier);
      return timeline <= record.timeline()
          ? identified
          : identified
              .withTimeline(timeline)
              .withHistory(
                  record.history().stream()
                      .map(it -> it.timeline() == record.timeline() ? it.onTimeline(timeline) : it)
                      .toList());
    }
  }

  /**
   * Records the exact fork point after a promotion.
   *
   * @param at ISO 8601 with zone
   * @param ancestors PostgreSQL's timeline history: each ancestor and its switch point; empty if
   *     unknown
   */
  record Forked(int timeline, Lsn fork, String at, SortedMap<Integer, Lsn> ancestors)
      implements RecordChange {
    public Forked {
      ancestors = Collections.unmodifiableSortedMap(new TreeMap<>(ancestors));
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      var entries = new ArrayList<>(record.history());
      if (timeline == record.timeline() && TimelineReservation.isOpen(record)) {
        var parent = Optional.ofNullable(ancestors.lastEntry()).map(Map.Entry::getKey);
        var leader = record.elected().orElseThrow();
        entries.add(
            new HistoryEntry(
                record.term(),
                timeline,
                fork,
                leader,
                Optional.empty(),
                HistoryEntry.PROMOTION,
                parent));
      }
      entries.replaceAll(it -> it.timeline() == timeline ? it.withFork(fork, at) : it);
      return record.withHistory(entries);
    }
  }

  /** Adds the summary of a completed failover to the history entry of {@code term}. */
  record Measured(long term, FailoverSummary summary) implements RecordChange {
    /**
     * Only this many recent entries keep their summary, because the record is sent as one message.
     */
    public static final int SUMMARIES_MAX = 50;

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      var entries = new ArrayList<HistoryEntry>();
      var old = record.history().size() - SUMMARIES_MAX;
      for (var it : record.history()) {
        var its = it.term() == term ? Optional.of(summary) : it.course();
        entries.add(it.withSummary(entries.size() >= old ? its : Optional.empty()));
      }
      return record.withHistory(entries);
    }
  }

  /**
   * Replaces the dynamic configuration.
   *
   * @param ttlMs the length of the lease that it sets, in milliseconds
   * @param expected the expected current configuration, so that a concurrent change is not
   *     overwritten; empty to replace any
   */
  record Configure(Map<String, Object> config, long ttlMs, Optional<Map<String, Object>> expected)
      implements RecordChange {
    public Configure {
      config = OrderedCopy.map(config);
      expected = expected.map(OrderedCopy::map);
    }

    public Configure(Map<String, Object> config, long ttlMs) {
      this(config, ttlMs, Optional.empty());
    }

    public boolean isOutdated(ClusterRecord record) {
      return expected.filter(it -> !it.equals(record.config())).isPresent();
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      var changed = record.withConfig(config, ttlMs);
      // A standby cluster copies its data, with any generation ID, from the source.
      return StandbyCluster.isIn(config) ? changed.withoutGeneration() : changed;
    }
  }

  /**
   * Replaces the synchronous set.
   *
   * @param set empty for asynchronous mode
   * @param plannedBy the only leadership that may propose the change, if it is restricted to one
   */
  record SetSyncSet(Optional<SyncSet> set, Optional<Ballot> plannedBy) implements RecordChange {
    public SetSyncSet(Optional<SyncSet> set) {
      this(set, Optional.empty());
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      return record.withSync(set);
    }
  }

  /**
   * Makes a stopped data directory the cluster's data, and ends the pause. An ordinary election
   * follows, which only a member with that data can win.
   *
   * @param id of the new {@link Generation}; the holders' directories contain it already
   * @param timeline that the data is on
   * @param replacesUpTo the last timeline of the cluster that the proposer has checked. Its copy of
   *     the record may be out of date
   */
  record Replace(
      long id,
      String systemIdentifier,
      int major,
      int timeline,
      List<NodeId> holders,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Integer> replacesUpTo)
      implements RecordChange {
    /** A refusal that is final. */
    public static final String OVERTAKEN =
        "the cluster has meanwhile continued on a later timeline";

    public Replace {
      holders = List.copyOf(holders);
    }

    public Replace(
        long id, String systemIdentifier, int major, int timeline, List<NodeId> holders) {
      this(id, systemIdentifier, major, timeline, holders, Optional.empty());
    }

    public Replace upTo(int last) {
      return new Replace(id, systemIdentifier, major, timeline, holders, Optional.of(last));
    }

    public boolean isIn(ClusterRecord record) {
      return record.generation().filter(it -> it.id() == id).isPresent();
    }

    /** Why this change cannot be made to {@code record}. */
    public Optional<String> obstacle(ClusterRecord record) {
      if (isIn(record)) {
        return Optional.empty();
      }

      if (StandbyCluster.isIn(record.config())) {
        return Optional.of("the data of a standby cluster cannot be replaced");
      }
      if (replacesUpTo.filter(it -> record.timeline() > it).isPresent()) {
        return Optional.of(OVERTAKEN);
      }
      return Request.ACCEPT_DATA.refusal(record.mode(), record.backend());
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      if (isIn(record)) {
        return record;
      }
      var former =
          new ArrayList<>(record.generation().map(Generation::formerIdentifiers).orElse(List.of()));
      record.systemIdentifier().ifPresent(former::add);
      // The archive has history files of the earlier timelines, so their numbers are not reused.
      var last = Math.max(record.timeline(), timeline);
      return new ClusterRecord(
              record.term(),
              Optional.empty(),
              Optional.empty(),
              last,
              record.voters(),
              record.outgoing(),
              record.sync(),
              List.of(),
              record.ttlMs(),
              Optional.of(systemIdentifier),
              record.config(),
              Optional.of(
                  new Generation(id, major, holders, last, former, Generation.inherited(record))),
              record.members())
          .resumed();
    }
  }

  /**
   * A {@link Replace} without a pause, by a leader that has stopped its primary and converted the
   * data. It applies only to the record of that leader's {@code term}: any later leader may have
   * acknowledged commits that the converted data lacks.
   *
   * @param sync the synchronous set of the holders, whose data keeps its ID. If it is empty, the
   *     first leader begins alone
   */
  record Upgrade(Replace replace, long term, Optional<SyncSet> sync) implements RecordChange {
    public Upgrade(Replace replace, long term) {
      this(replace, term, Optional.empty());
    }

    public Optional<String> obstacle(ClusterRecord record) {
      if (record.term() != term || record.leader().isEmpty()) {
        return Optional.of("an election has taken place since the primary was stopped");
      }
      return record.isPaused() ? Optional.of("the cluster was paused") : Optional.empty();
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      return replace.apply(record).withSync(record.sync().map(sync::orElse));
    }
  }

  /** Changes nothing. Once it is chosen, the proposer knows that the record is final. */
  record Confirm() implements RecordChange {
    @Override
    public ClusterRecord apply(ClusterRecord record) {
      return record;
    }
  }

  /**
   * Removes a voter permanently. This begins a joint consensus, which {@link LeaveJointConsensus}
   * ends.
   */
  record RemoveVoter(NodeId node) implements RecordChange {
    @Override
    public ClusterRecord apply(ClusterRecord record) {
      return record.withVoters(record.voters().without(node), Optional.of(record.voters()));
    }
  }

  /**
   * Adds a voter or replaces its store ID. This begins a joint consensus, which {@link
   * LeaveJointConsensus} ends.
   */
  record AddVoter(Voter voter) implements RecordChange {
    @Override
    public ClusterRecord apply(ClusterRecord record) {
      return record.withVoters(record.voters().with(voter), Optional.of(record.voters()));
    }
  }

  /**
   * Adds, moves or removes a member. A removed member loses its vote as by {@link RemoveVoter}; a
   * new host gets its vote by {@link AddVoter}, once it answers.
   *
   * @param list the resulting list
   * @param basedOn the revision from which it was derived
   */
  record SetMember(NodeId node, MemberList list, long basedOn) implements RecordChange {
    public boolean removes() {
      return !list.addresses().containsKey(node);
    }

    @Override
    public ClusterRecord apply(ClusterRecord record) {
      var listed = record.withMembers(list);
      return removes() && record.voterNodes().contains(node)
          ? new RemoveVoter(node).apply(listed)
          : listed;
    }
  }

  /** Ends the joint consensus of a membership change: the outgoing voters are dropped. */
  record LeaveJointConsensus() implements RecordChange {
    @Override
    public ClusterRecord apply(ClusterRecord record) {
      return record.withVoters(record.voters(), Optional.empty());
    }
  }
}
