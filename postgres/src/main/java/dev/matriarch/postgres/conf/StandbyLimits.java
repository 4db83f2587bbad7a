package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.process.ControlData;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The parameters, such as {@code max_connections}, that must not be lower on a hot standby than on
 * its primary.
 */
public final class StandbyLimits {
  private StandbyLimits() {}

  /**
   * Raises each such parameter to the primary's value in the control file, so that the standby can
   * start.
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
