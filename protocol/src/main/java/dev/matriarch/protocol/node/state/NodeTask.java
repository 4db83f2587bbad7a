package dev.matriarch.protocol.node.state;

/** Requested work on the local PostgreSQL that does not change its role; one task at a time. */
public enum NodeTask {
  /** Write the configuration files, and reload them. */
  CONFIGURE,

  /** Stop PostgreSQL cleanly; the ordinary rules then start it again. */
  RESTART,

  /** Reinitialize the member: replace its data with a backup, or a copy of the leader's. */
  REBUILD,
  /** Reinitialize the member by a delta restore, which overwrites its data. */
  REBUILD_IN_PLACE,
  /** As {@link #REBUILD}, but never from the backup repository. */
  REBUILD_FROM_LEADER;

  public boolean rebuilds() {
    return this == REBUILD || this == REBUILD_IN_PLACE || this == REBUILD_FROM_LEADER;
  }
}
