package dev.matriarch.protocol.condition;

import dev.matriarch.protocol.model.NodeId;
import java.util.regex.Pattern;

/** The condition by which an agent shows that its switchover or failover has not ended yet. */
public final class SwitchoverNote {
  private static final String SUBJECT = "switchover";
  private static final Pattern TEXT = Pattern.compile("the (switchover|failover) to ");

  private SwitchoverNote() {}

  /** {@code noun} is {@code switchover} or {@code failover}. */
  public static Condition of(String noun, NodeId successor, String activity) {
    return ConditionCode.PROCEDURE_RUNNING
        .of("the %s to %s is %s".formatted(noun, successor, activity))
        .withSubject(SUBJECT);
  }

  public static boolean matches(Condition condition) {
    return condition.has(ConditionCode.PROCEDURE_RUNNING) && condition.subject().equals(SUBJECT);
  }

  /** By the text, because the REST API shows no subject. */
  public static boolean matches(String code, String text) {
    return code.equals(ConditionCode.PROCEDURE_RUNNING.text()) && TEXT.matcher(text).find();
  }
}
