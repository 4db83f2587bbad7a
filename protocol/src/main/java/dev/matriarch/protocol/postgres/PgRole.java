package dev.matriarch.protocol.postgres;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** What the local PostgreSQL is at the moment. */
public enum PgRole {
  PRIMARY,
  REPLICA,
  /** The leader of a standby cluster, in recovery like a replica. */
  STANDBY_LEADER,
  /** It was primary and is being stopped or rejoined. */
  DEMOTED,
  /** The member has no data. */
  UNINITIALIZED;

  public boolean isStandby() {
    return this == REPLICA || this == STANDBY_LEADER;
  }

  /** Whether the other members replicate from a leader in this role. */
  public boolean leads() {
    return this == PRIMARY || this == STANDBY_LEADER;
  }

  @JsonValue
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
