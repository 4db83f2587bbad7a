package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The bounds of an exploration of the cluster {@code a} (the primary), {@code b} and {@code c}. A
 * string such as {@code "ab"} names a set of nodes.
 */
public final class Scene {
  static final List<NodeId> NODES = List.of(new NodeId("a"), new NodeId("b"), new NodeId("c"));

  /** The initial incarnation of each data directory. */
  static final long FIRST = 1;

  private final SyncSet sync;
  private Optional<SyncSet> change = Optional.empty();
  private String voters = "abc";
  private String striking = "";
  private int voterChanges;
  private String standing = "abc";
  private int stands = 1;
  private int caretakers;
  private long lastTerm = 2;
  private int writes = 1;
  private int restarts;
  private int duplicates;
  private String wiped = "";
  private int wipes;
  private String losing = "";
  private int lostStores;
  private int foundStores;
  private String cut = "";
  private String unable = "";
  private boolean latePositions;
  private boolean lateReports;
  private List<String> opening = List.of();
  private Flaw flaw = Flaw.NONE;

  private Scene(SyncSet sync) {
    this.sync = sync;
  }

  /** Allows one campaign up to term 2, one commit, and only network faults. */
  public static Scene of(SyncSet sync) {
    return new Scene(sync);
  }

  /** {@code copies} on these nodes. */
  public static SyncSet set(String names, int copies) {
    return new SyncSet(
        names
            .chars()
            .mapToObj(it -> new Incarnation(new NodeId(Character.toString(it)), FIRST))
            .collect(Collectors.toSet()),
        copies);
  }

  /**
   * Allows one change to this synchronous set, with the incarnations that its nodes have by then.
   */
  public Scene changing(SyncSet to) {
    return with(it -> it.change = Optional.of(to));
  }

  /**
   * Bounds the elections.
   *
   * @param count the number of campaigns, not counting a leader's re-election
   * @param last the highest term
   */
  public Scene elections(int count, long last) {
    return with(it -> {
      it.stands = count;
      it.lastTerm = last;
    });
  }

  /** Only these nodes may campaign. */
  public Scene onlyStanding(String names) {
    return with(it -> it.standing = names);
  }

  /** Bounds the changes that a node without a leader applies as caretaker. */
  public Scene caretakers(int count) {
    return with(it -> it.caretakers = count);
  }

  /** Bounds the clients' commits. Each promotion writes one more. */
  public Scene commits(int count) {
    return with(it -> it.writes = count);
  }

  /** Bounds the agent restarts and the duplicated messages. */
  public Scene faults(int newRestarts, int newDuplicates) {
    return with(it -> {
      it.restarts = newRestarts;
      it.duplicates = newDuplicates;
    });
  }

  /**
   * Bounds how often one of these nodes loses its data directory, where {@link Spare} allows it.
   */
  public Scene wipes(int count, String names) {
    return with(it -> {
      it.wipes = count;
      it.wiped = names;
    });
  }

  /**
   * Bounds how often one of these nodes loses its voter state file, where {@link Spare} allows it.
   *
   * @param found how often a lost file is restored
   */
  public Scene lostStores(int count, int found, String names) {
    return with(it -> {
      it.lostStores = count;
      it.foundStores = found;
      it.losing = names;
    });
  }

  /** Who votes in the beginning; the others are configured, and have no vote yet. */
  public Scene voters(String names) {
    return with(it -> it.voters = names);
  }

  /**
   * Bounds the changes of the voter set: a leader adds members without a vote, and an operator may
   * remove {@code names}.
   */
  public Scene voterChanges(int count, String names) {
    return with(it -> {
      it.voterChanges = count;
      it.striking = names;
    });
  }

  /** The agents of these two nodes cannot reach each other. */
  public Scene cut(String names) {
    return with(it -> it.cut = names);
  }

  /** Nodes that must not lead. */
  public Scene withUnable(String names) {
    return with(it -> it.unable = names);
  }

  /** A fenced standby may still have to replay before its position is known. */
  public Scene withLatePositions() {
    return with(it -> it.latePositions = true);
  }

  /** Changes of PostgreSQL are reported to the election with any delay. */
  public Scene withLateReports() {
    return with(it -> it.lateReports = true);
  }

  /** Starts the exploration after these actions, written as in a trace. */
  public Scene after(String... actions) {
    return with(it -> it.opening = List.of(actions));
  }

  public Scene with(Flaw newFlaw) {
    return with(it -> it.flaw = newFlaw);
  }

  private Scene with(Consumer<Scene> changed) {
    var copy = new Scene(sync);
    copy.change = change;
    copy.voters = voters;
    copy.striking = striking;
    copy.voterChanges = voterChanges;
    copy.standing = standing;
    copy.stands = stands;
    copy.caretakers = caretakers;
    copy.lastTerm = lastTerm;
    copy.writes = writes;
    copy.restarts = restarts;
    copy.duplicates = duplicates;
    copy.wiped = wiped;
    copy.wipes = wipes;
    copy.losing = losing;
    copy.lostStores = lostStores;
    copy.foundStores = foundStores;
    copy.cut = cut;
    copy.unable = unable;
    copy.latePositions = latePositions;
    copy.lateReports = lateReports;
    copy.opening = opening;
    copy.flaw = flaw;
    changed.accept(copy);
    return copy;
  }

  SyncSet sync() {
    return sync;
  }

  Optional<SyncSet> change() {
    return change;
  }

  List<String> opening() {
    return opening;
  }

  Flaw flaw() {
    return flaw;
  }

  int count(Draft.Budget budget) {
    return switch (budget) {
      case STANDS -> stands;
      case CARETAKERS -> caretakers;
      case WRITES -> writes;
      case RESTARTS -> restarts;
      case DUPLICATES -> duplicates;
      case CHANGES -> change.isPresent() ? 1 : 0;
      case VOTER_CHANGES -> voterChanges;
      case WIPES -> wipes;
      case LOST_STORES -> lostStores;
      case FOUND_STORES -> foundStores;
    };
  }

  long lastTerm() {
    return lastTerm;
  }

  boolean latePositions() {
    return latePositions;
  }

  boolean lateReports() {
    return lateReports;
  }

  Set<NodeId> voters() {
    return NODES.stream().filter(it -> isOne(voters, it)).collect(Collectors.toSet());
  }

  boolean mayStand(NodeId node) {
    return isOne(standing, node);
  }

  boolean mayLead(NodeId node) {
    return !isOne(unable, node);
  }

  boolean mayBeWiped(NodeId node) {
    return isOne(wiped, node);
  }

  boolean mayLoseStore(NodeId node) {
    return isOne(losing, node);
  }

  boolean losesStores() {
    return lostStores > 0;
  }

  boolean mayLoseVote(NodeId node) {
    return isOne(striking, node);
  }

  boolean hear(NodeId one, NodeId other) {
    return !isOne(cut, one) || !isOne(cut, other);
  }

  private static boolean isOne(String names, NodeId node) {
    return names.contains(node.value());
  }
}
