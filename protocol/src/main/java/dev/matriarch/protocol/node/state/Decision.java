package dev.matriarch.protocol.node.state;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Optional;

/**
 * The agent's next action, with its reason for the log and the history. The action may fail, so the
 * agent observes PostgreSQL afterward and decides again.
 */
public sealed interface Decision {
  String because();

  /** The operation on PostgreSQL that carries out the decision, if it needs one. */
  default Optional<Operation> operation() {
    return Optional.empty();
  }

  /** The timeline on which it makes PostgreSQL a primary, if it does. */
  default Optional<Integer> becomesPrimaryOn() {
    return Optional.empty();
  }

  /** The action and its reason as a sentence. */
  default String text() {
    return text("PostgreSQL");
  }

  /** As {@link #text()}, with the name of the member that acts. */
  default String text(String self) {
    var action =
        switch (this) {
          case Stay stay -> stay.isSteady() ? "no action. " : "";
          case Initialise _ -> "bootstrapping a new cluster: ";
          case Restore _ -> "running the custom bootstrap method: ";
          case Identify _ -> "recording the system identifier: ";
          case StartPrimary _ -> "starting PostgreSQL as primary: ";
          case StartStandby(var upstream, _) ->
              "starting PostgreSQL as a standby %s: "
                  .formatted(upstream.map(it -> "of " + it).orElse("without an upstream"));
          case Promote _ -> "promoting %s to primary: ".formatted(self);
          case Follow(var leader, _, _) -> "changing the upstream to %s: ".formatted(leader);
          case Stop stop ->
              stop.immediate() ? "stopping PostgreSQL immediately: " : "stopping PostgreSQL: ";
          case RecoverCrash _ -> "running crash recovery in single-user mode: ";
          case CompareWal(var leader, _) ->
              "comparing the local WAL with that of %s: ".formatted(leader);
          case Rewind(var leader, _) -> "running pg_rewind against %s: ".formatted(leader);
          case Clone(var leader, _, _, _) -> "creating a replica of %s: ".formatted(leader);
          case CloneFromBackup _ -> "creating a replica from a backup: ";
          case Fence _ -> "fencing the standby: ";
          case Fetch(var from, _) -> "fetching missing WAL from %s: ".formatted(from.from());
          case AssignDataId _ -> "assigning an ID to the data directory: ";
          case Configure _ -> "reloading PostgreSQL: ";
          case Resign _ -> "letting the leader lease expire: ";
          case ReleaseLease _ -> "releasing the leader lease: ";
        };
    return action + because();
  }

  /**
   * Do nothing.
   *
   * @param isSteady whether the member has its role; otherwise it is waiting for something
   */
  record Stay(boolean isSteady, String because) implements Decision {
    public Stay(String because) {
      this(false, because);
    }

    public static Stay asLeader(NodeId self) {
      return steady(self, "the leader with the lock");
    }

    public static Stay asStandbyLeader(NodeId self) {
      return steady(self, "the standby leader with the lock");
    }

    public static Stay asStandby(NodeId self, NodeId leader) {
      return steady(self, "a secondary, and following a leader (" + leader + ")");
    }

    /** In Patroni's words, which alert rules match. */
    private static Stay steady(NodeId self, String role) {
      return new Stay(true, "I am (" + self + "), " + role);
    }
  }

  /** Make a new database cluster and start it as primary. */
  record Initialise(String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.INITDB);
    }

    @Override
    public Optional<Integer> becomesPrimaryOn() {
      return Optional.of(1);
    }
  }

  /**
   * Fill the data directory with the custom bootstrap method; {@link Initialise} then starts it.
   */
  record Restore(String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.CUSTOM_BOOTSTRAP);
    }
  }

  /**
   * Store the system identifier of the local data in the cluster record.
   *
   * @param timeline the current timeline of that data
   */
  record Identify(String systemIdentifier, int timeline, String because) implements Decision {
    public RecordChange change() {
      return new RecordChange.Identify(systemIdentifier, timeline);
    }
  }

  /** Start as primary on the timeline it was on, after a crash in place. */
  record StartPrimary(int timeline, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.START_PRIMARY);
    }

    @Override
    public Optional<Integer> becomesPrimaryOn() {
      return Optional.of(timeline);
    }
  }

  /** Start as standby; without an upstream it only replays what it has. */
  record StartStandby(Optional<NodeId> upstream, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.START_STANDBY);
    }
  }

  /**
   * Promote the running standby.
   *
   * @param from the timeline before the promotion
   */
  record Promote(int from, int timeline, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.PROMOTE);
    }

    @Override
    public Optional<Integer> becomesPrimaryOn() {
      return Optional.of(timeline);
    }
  }

  /**
   * Point the running standby to another upstream.
   *
   * @param confirms false: under a name that no commit waits for, because it may have diverged
   */
  record Follow(NodeId leader, boolean confirms, String because) implements Decision {
    public Follow(NodeId leader, String because) {
      this(leader, true, because);
    }

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.FOLLOW);
    }
  }

  /** Stop PostgreSQL. */
  record Stop(Kind kind, String because) implements Decision {
    public enum Kind {
      CLEAN,
      /** Without a checkpoint, and without waiting for clients and standbys. */
      IMMEDIATE,
      /** A clean stop of a standby that still serves reads, only to start it again. */
      FOR_HIGHER_LIMITS
    }

    public Stop(boolean immediate, String because) {
      this(immediate ? Kind.IMMEDIATE : Kind.CLEAN, because);
    }

    public boolean immediate() {
      return kind == Kind.IMMEDIATE;
    }

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.STOP);
    }
  }

  /** Replay the WAL of an unclean shutdown in single-user mode, so that it can be rewound. */
  record RecoverCrash(String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.CRASH_RECOVERY);
    }
  }

  /** Compare the local WAL with the leader's. */
  record CompareWal(NodeId leader, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.COMPARE_WAL);
    }
  }

  record Rewind(NodeId leader, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.REWIND);
    }
  }

  /**
   * Create a standby from a copy of the cluster's data. Existing data is moved aside.
   *
   * @param ofLeader copy the leader itself, even if a standby could serve as the source
   * @param method what an operator has asked for
   */
  record Clone(NodeId leader, boolean ofLeader, Method method, String because) implements Decision {
    /** Where the data comes from. */
    public enum Method {
      /** As the settings say. */
      CONFIGURED,
      /** A delta restore, which overwrites the data instead. */
      DELTA,
      /** Not from the backup repository. */
      FROM_LEADER
    }

    public Clone(NodeId leader, boolean ofLeader, String because) {
      this(leader, ofLeader, Method.CONFIGURED, because);
    }

    public Clone(NodeId leader, String because) {
      this(leader, false, because);
    }

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.CLONE);
    }
  }

  /** Create a standby with a replica method that needs no leader. */
  record CloneFromBackup(String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.CLONE);
    }
  }

  /** Cut the running standby off from all WAL, and learn how much it has. */
  record Fence(String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.FENCE);
    }
  }

  /** Let the fenced standby receive what it lacks from another fenced one. */
  record Fetch(ElectionOrders.Fetch from, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.FETCH);
    }
  }

  /** Write a new ID (the incarnation number) into the data directory. */
  record AssignDataId(long number, String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.TAKE_INCARNATION);
    }
  }

  /** Write PostgreSQL's configuration files, and reload them. */
  record Configure(String because) implements Decision {

    @Override
    public Optional<Operation> operation() {
      return Optional.of(Operation.CONFIGURE);
    }
  }

  /** Let the lease expire, because PostgreSQL can neither serve clients nor be stopped. */
  record Resign(String because) implements Decision {}

  /** Release the lease. PostgreSQL is not running as primary. */
  record ReleaseLease(Optional<NodeId> successor, String because) implements Decision {}
}
