package dev.matriarch.protocol.restore;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Map;
import java.util.Optional;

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
 * @param stopBefore replaces the target: the position of a restore point, or of a later DROP that a
 *     recovery to the target has replayed
 * @param damage names the damaged files, if the operator has accepted such a backup
 */
@RecordBuilder
public record RestorePlan(
    String target,
    String stanza,
    int repository,
    String backup,
    int timeline,
    int newTimeline,
    int major,
    String suffix,
    Map<String, String> tablespaces,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Lsn> stopBefore,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> damage)
    implements RestorePlanBuilder.With {
  /** Ends the suffix of a copy that can replace the cluster's data. */
  public static final String RESTORE = "restore";

  /** Ends the suffix of a copy that is only checked and deleted. */
  public static final String TEST = "restore-test";

  /** Ends the suffix of a copy that is only dumped and deleted. */
  public static final String DUMP = "restore-dump";

  public RestorePlan {
    tablespaces = Map.copyOf(tablespaces);
  }

  public RestorePlan stoppingBefore(Lsn drop) {
    return withStopBefore(Optional.of(drop));
  }

  /** Where the replay stops. */
  public RestoreTarget stop() {
    return stopBefore
        .<RestoreTarget>map(RestoreTarget.Position::new)
        .orElseGet(() -> RestoreTarget.parse(target));
  }

  /** The activity while the backup is copied. A restore point has its position from the start. */
  public String copying() {
    var named = RestoreTarget.parse(target);
    var isRepeated = !(named instanceof RestoreTarget.Point) && !named.equals(stop());
    return "copying backup "
        + backup
        + (isRepeated ? " again, to stop before the DROP at " + stop().text() : "");
  }

  /** Whether the copy is only read and deleted, so that it need not survive a crash. */
  public boolean isDisposable() {
    return !suffix.endsWith("." + RESTORE);
  }

  public boolean onlyTests() {
    return suffix.endsWith("." + TEST);
  }
}
