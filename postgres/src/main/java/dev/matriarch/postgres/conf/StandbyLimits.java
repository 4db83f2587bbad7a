package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.process.ControlData;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a standby must have at least as much of as the primary whose log it replays. */
public final class StandbyLimits {
  private StandbyLimits() {}

  /**
   * Settings with which a hot standby can start: where the primary that wrote the control file had
   * a larger limit, that one.
   */
  public static SortedMap<String, String> raised(
      SortedMap<String, String> parameters, ControlData control) {
    var raised = new TreeMap<>(parameters);
    control
        .limits()
        .forEach((name, needed) ->
            raised.merge(
                name,
                Integer.toString(needed),
                (configured, limit) -> atLeast(configured, needed) ? configured : limit));
    return raised;
  }

  private static boolean atLeast(String configured, int needed) {
    try {
      return Integer.parseInt(configured.strip()) >= needed;
    } catch (NumberFormatException e) {
      return false;
    }
  }
}
