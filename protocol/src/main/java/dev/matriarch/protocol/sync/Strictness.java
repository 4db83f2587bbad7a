package dev.matriarch.protocol.sync;

/** {@code synchronous_mode_strict}: whether commits wait while no standby is available. */
public enum Strictness {
  OFF,

  /**
   * A set that has a standby never shrinks to the leader alone. A leader that begins alone, on new
   * or replaced data or after a forced failover, does not wait for its first standby.
   */
  AFTER_FIRST_STANDBY,

  ALWAYS;

  /** The value of {@link #AFTER_FIRST_STANDBY} in the configuration. */
  public static final String DEFAULT_TEXT = "after_first_standby";
}
