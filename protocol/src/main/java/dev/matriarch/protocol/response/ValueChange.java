package dev.matriarch.protocol.response;

import dev.matriarch.protocol.status.MemberStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a pending restart does to a parameter. */
public record ValueChange(String oldValue, String newValue) {
  /** By the parameter's name. */
  public static Map<String, ValueChange> pendingOn(MemberStatus member) {
    var changes = new LinkedHashMap<String, ValueChange>();
    member
        .pendingParameters()
        .filter(_ -> member.pendingRestart())
        .orElse(List.of())
        .forEach(it -> changes.put(it.name(), new ValueChange(it.oldValue(), it.newValue())));
    return changes;
  }

  /** False unless both values are numbers. */
  public boolean isDecrease() {
    try {
      return Long.parseLong(newValue.strip()) < Long.parseLong(oldValue.strip());
    } catch (NumberFormatException _) {
      return false;
    }
  }
}
