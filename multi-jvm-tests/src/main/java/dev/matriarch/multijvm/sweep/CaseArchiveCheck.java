package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.archive.ArchiveCheck;
import dev.matriarch.multijvm.archive.Backup;
import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.report.RoundReport;
import dev.matriarch.testkit.AcknowledgedRow;
import java.time.Duration;
import java.util.List;

/**
 * Applies the {@link ArchiveCheck} to one case, and returns its detail for the result.
 *
 * @param backup from before the case
 */
record CaseArchiveCheck(
    SweptCluster swept, TestCluster cluster, ArchiveStaging archive, CaseLog log, Backup backup) {
  /** With a working repository, the rows from before the cut must arrive there without help. */
  String beforeReturn(JvmNode primary, Clients clients, long cut, List<JvmNode> dead) {
    if (swept.isRepositoryBroken()) {
      return allRows(primary, clients, dead);
    }
    var keys = keys(clients, cut);
    // Not scaled: archive_timeout would end the segment.
    check(ArchiveCheck.PATIENCE).requireWithoutSwitch(primary, clients.table(), keys);
    return "%d rows restored without %s".formatted(keys.size(), dead);
  }

  /** Ends the repository's fault first. */
  String allRows(JvmNode primary, Clients clients, List<JvmNode> dead) {
    archive.endFault(primary, clients);
    var begun = System.nanoTime();
    var keys = keys(clients, begun);
    var when = dead.isEmpty() ? "" : " without " + dead;
    log.note("checking the archive" + when);
    check(Bounds.scaled(ArchiveCheck.PATIENCE)).require(primary, clients.table(), keys);
    var took = Duration.ofNanos(System.nanoTime() - begun);
    return "%d rows restored%s in %s s".formatted(keys.size(), when, RoundReport.seconds(took));
  }

  private ArchiveCheck check(Duration patience) {
    return new ArchiveCheck(cluster, PostgresPrograms.usual(), backup, patience);
  }

  private static List<Long> keys(Clients clients, long acknowledgedBefore) {
    return clients.rows().acknowledgements().all().stream()
        .filter(it -> it.acknowledged() < acknowledgedBefore)
        .map(AcknowledgedRow::id)
        .toList();
  }
}
