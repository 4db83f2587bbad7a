package dev.matriarch.protocol.etcd.key;

/**
 * The leader key in etcd.
 *
 * @param name a member's name, or {@link #LEFT}
 * @param lease the ID of the key's lease, or 0 if the key never expires
 * @param created the revision at which this leadership began
 */
public record LeaderKey(String name, long lease, long created) {
  /** The marker of a cluster that has left etcd. No member may have this name. */
  public static final String LEFT = "matriarch:own-election";

  /** Whether the cluster has left etcd for the built-in election. */
  public boolean isLeftMarker() {
    return name.equals(LEFT);
  }
}
