package dev.matriarch.protocol.timeline;

/** How a node becomes a standby of the leader, according to the comparison of their WAL. */
public enum Rejoin {
  /** Its WAL is a prefix of the leader's. */
  FOLLOW,
  /** Its WAL has diverged, and it can be rewound. */
  REWIND,
  /** It can neither follow nor be rewound. */
  CLONE
}
