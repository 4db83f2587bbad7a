package dev.matriarch.protocol.node.state;

/** Requested work on the local PostgreSQL that does not change its role; one task at a time. */
public enum NodeTask {
  /** Write the configuration files, and reload them. */
  CONFIGURE,

  /** Stop PostgreSQL cleanly; the ordinary rules then start it again. */
  RESTART,

  /** Reinitialize the member: replace its data with a copy of the leader's. */
  REBUILD,
  /** Reinitialize the member by a delta restore, which overwrites its data. */
  REBUILD_IN_PLACE;

  public boolean rebuilds() {
    return this == REBUILD || this == REBUILD_IN_PLACE;
  }
}
