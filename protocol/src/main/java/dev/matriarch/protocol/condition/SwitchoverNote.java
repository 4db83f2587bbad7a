package dev.matriarch.protocol.condition;

import dev.matriarch.protocol.model.NodeId;

/** The condition by which an agent shows that its switchover or failover has not ended yet. */
public final class SwitchoverNote {
  private static final String SUBJECT = "switchover";

  private SwitchoverNote() {}

  /** {@code noun} is {@code switchover} or {@code failover}. */
  public static Condition of(String noun, NodeId successor, String activity) {
    return ConditionCode.PROCEDURE_RUNNING
        .of("the %s to %s is %s".formatted(noun, successor, activity))
        .withSubject(SUBJECT);
  }

  public static boolean matches(Condition condition) {
    return matches(condition.code(), condition.subject());
  }

  public static boolean matches(String code, String subject) {
    return code.equals(ConditionCode.PROCEDURE_RUNNING.text()) && subject.equals(SUBJECT);
  }
}
