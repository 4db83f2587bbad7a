package dev.matriarch.protocol.gate;

/** The rules of the {@link SafetyGate}. The simulator shows that each of them is needed. */
public enum GateRule {
  EXCLUSIVE("another operation or a procedure is using the data directory"),
  LEASE("this member has no leader lease that it may use"),
  TIMELINE("the local data is not the data with which the cluster's timeline continues"),
  REQUIRED_WAL("the local WAL ends before the position that this leader has had"),
  REPLACEMENT("the local data is in use, or may be needed"),
  SETTING("commits would have fewer copies than the cluster record or strict mode requires"),
  PROOF("the WAL of a named standby may have diverged"),
  SET("an election with that set could miss acknowledged commits");

  private final String reason;

  GateRule(String reason) {
    this.reason = reason;
  }

  /** Why an operation that breaks this rule is refused. */
  public String reason() {
    return reason;
  }
}
