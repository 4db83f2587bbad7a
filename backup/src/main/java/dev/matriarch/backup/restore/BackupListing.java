package dev.matriarch.backup.restore;

import dev.matriarch.backup.repository.ArchivedRecords;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.backup.ArchiveCoverage;
import dev.matriarch.protocol.backup.ArchiveCoverage.Status;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.response.BackupCatalog;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.ResponseJson;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the backups, and the times that {@link RestorePlanner} can reach from them. */
public record BackupListing(PostgresHost host, NodeView view) {
  private static final Logger LOG = LoggerFactory.getLogger(BackupListing.class);

  /** How many segments are fetched in search of the last commit. */
  private static final int SEARCHED_MAX = 8;

  /** Blocks while it reads the repository. */
  public String json() throws IOException {
    var archive = ClusterArchive.read(host, view);
    var stanza = archive.stanza();
    var backups = new ArrayList<BackupCatalog.Backup>();
    var ranges = new ArrayList<BackupCatalog.Range>();
    var coverages = coverages(archive);
    coverages.forEach((since, coverage) ->
        coverage
            .spans()
            .forEach(span -> {
              // pgBackRest rounds the time down, and a target must lie after the backup.
              var from =
                  Instant.ofEpochSecond(Math.max(since, span.backup().summary().finishedAt() + 2));
              var last = coverage.segments(span).findFirst().orElseThrow();
              var until = lastCommit(archive, coverage.segments(span));
              if (until.filter(it -> it.getEpochSecond() + 1 < since).isPresent()
                  && span.hole().isPresent()) {
                return; // it ends in the data that this generation has replaced
              }
              ranges.add(
                  new BackupCatalog.Range(
                      from.toString(),
                      until.filter(it -> !it.isBefore(from)).map(Instant::toString),
                      last,
                      !since.equals(coverages.lastKey()),
                      span.hole()));
            }));
    var others = new LinkedHashSet<>(stanza.labels());
    stanza.backups().forEach(it -> others.remove(it.summary().label()));
    others.forEach(
        it -> backups.add(BackupCatalog.Backup.withoutDetails(it, text(Status.OTHER_DATA))));
    for (var backup : stanza.backups()) {
      var status =
          coverages.values().stream().map(it -> it.status(backup)).min(Comparator.naturalOrder());
      backups.add(
          new BackupCatalog.Backup(
              backup.summary().label(),
              Optional.of(backup.summary().type()),
              Optional.of(backup.database().repository()),
              Optional.of(Instant.ofEpochSecond(backup.summary().finishedAt()).toString()),
              Optional.of(WalName.timeline(backup.lastSegment())),
              Optional.of(backup.bytes()),
              text(status.orElse(Status.OTHER_DATA))));
    }
    return ResponseJson.write(new BackupCatalog(stanza.name(), backups, ranges, stanza.errors()));
  }

  /** For each generation of the data, by the epoch second from which it served. */
  private SortedMap<Long, ArchiveCoverage> coverages(ClusterArchive archive) {
    var coverages = new TreeMap<Long, ArchiveCoverage>();
    RestoreRules.generations(view.record().orElseThrow())
        .forEach((since, timelines) ->
            archive.coverage(timelines).ifPresent(it -> coverages.put(since, it)));
    return coverages;
  }

  /** The time of a file would overstate it, because an archiver can lag by hours. */
  private Optional<Instant> lastCommit(ClusterArchive archive, Stream<String> segments) {
    var records = new ArchivedRecords(archive.pgBackRest(), host.dataDir());
    return segments
        .limit(SEARCHED_MAX)
        .flatMap(it -> lastCommitIn(records, it).stream())
        .findFirst();
  }

  static Optional<Instant> lastCommitIn(ArchivedRecords records, String segment) {
    var last = new AtomicReference<Instant>();
    try {
      records.read(List.of(segment), record -> record.committedAt().ifPresent(last::set));
    } catch (PgBackRest.Failure e) {
      LOG.warn("could not read WAL segment {} from the archive: {}", segment, e.getMessage());
    }
    return Optional.ofNullable(last.get()).map(it -> it.truncatedTo(ChronoUnit.SECONDS));
  }

  private static String text(Status status) {
    return status.name().toLowerCase(Locale.ROOT);
  }
}
