package dev.matriarch.multijvm.fault.schedule;

/** A fault that can be injected into a cluster. */
public sealed interface Fault {
  /** A signal to one of the processes of a node. */
  record Signal(Victim victim, Name name) implements Fault {}

  /** The process that receives a signal. */
  enum Victim {
    AGENT,
    GUARDIAN,
    POSTMASTER,
    /** The backend of a client or of the agent. */
    BACKEND,
    WAL_RECEIVER,
    WAL_SENDER,
    /** All processes of the host. */
    HOST
  }

  /** A signal; a frozen process is woken when the fault ends. */
  enum Name {
    KILL,
    STOP,
    TERM,
    INT
  }

  /** A host without power: its link is down, and what ran on it is gone. */
  record PowerLoss() implements Fault {}

  /** The source host loses power during another member's long operation. */
  record PowerLossIn(Work work) implements Fault {}

  /** A long operation of a member. */
  enum Work {
    /** A base backup from the leader. */
    COPY,
    /** The rewind of a diverged former leader. */
    REWIND,
    /** The replay of a large WAL backlog before a promotion. */
    REPLAY
  }

  /** A signal to all nodes at once. */
  record Everywhere(Everyone everyone) implements Fault {}

  /** What happens to all nodes. */
  enum Everyone {
    /** SIGKILL of all processes of all hosts. */
    KILLED,
    /** SIGTERM of all agents, which stop their PostgreSQL. */
    STOPPED,
    /** SIGKILL of all agents alone. */
    AGENTS_KILLED
  }

  /** A network fault between nodes. Clients are affected only if a node's link is down. */
  record Links(Shape shape) implements Fault {}

  /** Which links are broken. */
  enum Shape {
    /** One node's link is down. */
    CABLE,
    /** One node's link goes down and up repeatedly. */
    FLAPPING,
    /** Packets from one node to the others are dropped. */
    MUTE,
    /** Packets from the others to one node are dropped. */
    DEAF,
    /** One node is partitioned from the others in both directions. */
    ISOLATED,
    /** Two groups are partitioned from each other, but one node reaches both. */
    BRIDGE,
    /** Each node receives only from its neighbors, so each sees a different majority. */
    RING,
    /** Every node is partitioned from every other. */
    SHATTERED,
    /** Three of ten packets from and to one node are lost. */
    LOSSY
  }

  /** A fault of the disk that holds PostgreSQL's data. */
  record Disk(Trouble trouble) implements Fault {}

  /** The kinds of disk fault. */
  enum Trouble {
    FULL,
    /** All writes block. */
    HANGING,
    /** Writes block most of the time, in short intervals. */
    SLOW,
    /** All I/O fails until the host restarts. */
    BROKEN
  }

  /** The wall clock of a node jumps; the monotonic one goes on. */
  record Clock(Jump jump) implements Fault {}

  /** The direction of a clock jump. */
  enum Jump {
    FORWARD,
    BACK
  }

  /** A host loses its data directory, its voter state or both, and is restarted. */
  record Wipe(boolean data, boolean votes) implements Fault {}

  /** What an operator asks for, through the REST API. */
  record Request(Action order) implements Fault {}

  /** The kinds of operator request. */
  enum Action {
    SWITCHOVER,
    FAILOVER,
    RESTART,
    REINITIALIZE,
    RELOAD,
    CONFIGURE,
    PAUSE
  }
}
