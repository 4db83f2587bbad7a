package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A stanza that is for other data than the primary's. After {@code stanza-upgrade}, new backups
 * expire the existing ones. If the primary is an empty replacement for a lost cluster, those are
 * the only copy of the data.
 *
 * @param isUpgrade whether a change of the cluster's major version explains the mismatch
 */
public record StanzaMismatch(
    Stanza stanza, Stanza.Database database, Lineage primary, boolean isUpgrade) {
  public static final String HOW_TO_RECOVER =
      "To recover the data in its backups, use `matriarch init --from-backup`; see \"Loss of all"
          + " hosts\" in the manual.";

  /** The text is sent with the member's status, whose size is limited. */
  private static final int LISTED_MAX = 30;

  /** The system identifiers that the cluster has had; empty with etcd, which does not keep them. */
  public static Optional<List<String>> formerIdentifiers(ClusterRecord record) {
    return Optional.of(record)
        .filter(ClusterRecord::hasGenerations)
        .map(it -> it.generation().map(Generation::formerIdentifiers).orElse(List.of()));
  }

  /**
   * Empty if all repositories accept the primary's data.
   *
   * @param former see {@link #formerIdentifiers}. New hosts often have a newer major version, so
   *     that alone is weak evidence of an upgrade
   */
  public static Optional<StanzaMismatch> of(
      Stanza stanza, Lineage primary, Optional<List<String>> former) {
    return stanza.databases().stream()
        .filter(it -> !primary.matches(it))
        .map(it ->
            new StanzaMismatch(
                stanza,
                it,
                primary,
                !it.major().equals(Integer.toString(primary.major()))
                    && former.map(ids -> ids.contains(it.systemIdentifier())).orElse(true)))
        .min(Comparator.comparing(StanzaMismatch::isUpgrade));
  }

  /** What is wrong, and what to do. */
  public String advice() {
    var facts =
        "stanza %s is for PostgreSQL %s with system identifier %s, but this cluster is PostgreSQL %d with %s. "
            .formatted(
                stanza.name(),
                database.major(),
                database.systemIdentifier(),
                primary.major(),
                primary.systemIdentifier());
    if (stanza.labels().isEmpty()) {
      return facts
          + "If the stanza belongs to another cluster, correct backup.stanza. Otherwise run:"
          + " matriarch backup --stanza-upgrade";
    }
    return facts
        + HOW_TO_RECOVER
        + " To keep them and back up this cluster, set another backup.stanza."
        + (isUpgrade
            ? " If that data was converted to this version, run: matriarch backup --stanza-upgrade"
            : "");
  }

  /** Why this request must not upgrade the stanza. */
  public Optional<String> refusal(BackupRequest request) {
    if (!request.upgradesStanza()) {
      return Optional.of(advice());
    }
    var labels = stanza.labels();
    if (isUpgrade
        || labels.isEmpty()
        || request.abandonsUpTo().equals(Optional.of(labels.getLast()))) {
      return Optional.empty();
    }
    var unlisted = Math.max(0, labels.size() - LISTED_MAX);
    return Optional.of(
        "%s The stanza was not upgraded, because later backups would then delete these, with their WAL: %s%s. To accept that, add: --abandon-backups %s"
            .formatted(
                advice(),
                unlisted > 0 ? unlisted + " older ones, " : "",
                String.join(", ", labels.subList(unlisted, labels.size())),
                labels.getLast()));
  }
}
