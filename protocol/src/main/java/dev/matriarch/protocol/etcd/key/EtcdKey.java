package dev.matriarch.protocol.etcd.key;

import java.util.Locale;

/** The keys of a cluster in etcd, other than the member keys. */
public enum EtcdKey {
  /** PostgreSQL's system identifier; an empty string during the bootstrap. */
  INITIALIZE,
  LEADER,
  STATUS,
  HISTORY,
  SYNC,
  FAILOVER,
  FAILSAFE,
  CONFIG,
  /** The invitation to leave etcd. Patroni ignores this key. */
  MATRIARCH;

  /** The key's name below the cluster's prefix. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
