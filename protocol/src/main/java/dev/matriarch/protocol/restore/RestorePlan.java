package dev.matriarch.protocol.restore;

import java.util.Map;

/**
 * What one restore copies and replays.
 *
 * @param target as {@link RestoreTarget#text}
 * @param repository the number of the pgBackRest repository that has the backup
 * @param backup its label
 * @param timeline that the recovery follows
 * @param newTimeline that it begins at the target
 * @param suffix is appended to the names of the data, WAL and tablespace directories
 * @param tablespaces the directories of the backup's tablespaces, by OID
 */
public record RestorePlan(
    String target,
    String stanza,
    int repository,
    String backup,
    int timeline,
    int newTimeline,
    int major,
    String suffix,
    Map<String, String> tablespaces) {
  /** Ends the suffix of a copy that is only checked and deleted. */
  public static final String TEST = "restore-test";

  public RestorePlan {
    tablespaces = Map.copyOf(tablespaces);
  }

  public boolean onlyTests() {
    return suffix.endsWith("." + TEST);
  }
}
