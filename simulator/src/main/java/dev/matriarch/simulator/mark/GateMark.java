package dev.matriarch.simulator.mark;

import dev.matriarch.protocol.gate.Intent;

/** The kinds of arbitrary operations that have passed the gate. */
public enum GateMark implements Situation {
  BECAME_PRIMARY,
  REPLACED_DATA,
  CHANGED_SETTING,
  PROPOSED_SET;

  public static GateMark of(Intent intent) {
    return switch (intent) {
      case Intent.Lead _ -> BECAME_PRIMARY;
      case Intent.Replace _ -> REPLACED_DATA;
      case Intent.ApplySetting _ -> CHANGED_SETTING;
      case Intent.RecordSet _ -> PROPOSED_SET;
    };
  }
}
