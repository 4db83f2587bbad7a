package dev.matriarch.protocol.mode;

/** What holds the leader lease. It changes at run time, when a cluster leaves etcd. */
public enum Backend {
  ELECTION,
  ETCD
}
