package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.protocol.backup.UnarchivedWalRules;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets aside the WAL that this member has not archived as a primary. It can be repeated. */
record WalSetAside(PostgresHost host, Optional<ClusterRecord> known) {
  private static final Logger LOG = LoggerFactory.getLogger(WalSetAside.class);

  /**
   * Blocks. The server must not be running as a primary.
   *
   * @param mayCopy false if an election may be waiting
   */
  void run(boolean mayCopy) throws IOException {
    var read = ControlFile.read(host.dataDir());
    if (read.isEmpty() || host.resources().mark().isSet()) {
      return;
    }
    var control = read.get();
    var origin = new WalOrigin(control.systemIdentifier(), host.generationFile().read());
    var lastLed =
        UnarchivedWalRules.lastLed(
            host.agent().name(),
            origin.systemIdentifier(),
            origin.generation(),
            control.newest().timeline(),
            wasPrimary(control),
            host.promotionFile().read(),
            known);
    if (lastLed == 0) {
      return;
    }
    UnarchivedWalRules.WalFiles files;
    try {
      files = files(control);
    } catch (IOException e) {
      // Lost WAL leaves no gap if there is no archive.
      if (isArchivingOff()) {
        return;
      }
      throw e;
    }
    var size = control.walSegmentBytes();
    var archived =
        UnarchivedWalRules.archivedAsPrimary(files, lastLed, host.archiveGap().gaps(), size);
    var names = UnarchivedWalRules.toSetAside(files, lastLed);
    // Crash recovery leaves a status in any case. The lookup is slow, so it comes last.
    if ((names.isEmpty() && archived.isEmpty()) || isArchivingOff()) {
      return;
    }
    var store = host.unarchivedWal();
    if (!names.isEmpty() && (mayCopy || store.canLink())) {
      report(names, store.keep(names));
    }
    try {
      for (var range : archived) {
        host.archivedRanges(origin).add(range, size);
      }
    } catch (IOException e) {
      LOG.warn("could not record which WAL this member has archived: {}", e.toString());
    }
  }

  private boolean isArchivingOff() {
    return new ConfiguredArchiving(host).mode().equals("off");
  }

  private void report(List<String> names, List<String> lost) {
    LOG.info(
        "set aside the WAL that this member has not archived: {}",
        new SegmentRange(names.getFirst(), names.getLast()).text());
    if (!lost.isEmpty()) {
      host.archiveGap()
          .record(
              "this member had no room for a copy of its unarchived WAL "
                  + new SegmentRange(lost.getFirst(), lost.getLast()).text());
    }
  }

  private static boolean wasPrimary(ControlData control) {
    return control.state() == ControlData.State.SHUT_DOWN || control.state().isUncleanPrimary();
  }

  private UnarchivedWalRules.WalFiles files(ControlData control) throws IOException {
    var queue = new ArchiveQueue(host.dataDir());
    var queued = queue.pending();
    var done = queue.archived();
    // Without archiving, no file that a primary writes gets a status.
    var timeline = control.newest().timeline();
    var hasArchived =
        Stream.concat(queued.stream(), done.stream())
            .anyMatch(it -> WalName.timeline(it) == timeline);
    return new UnarchivedWalRules.WalFiles(
        new TreeSet<>(UnarchivedWal.names(host.dataDir().resolve("pg_wal"))),
        queued,
        done,
        wasPrimary(control) && hasArchived
            ? Optional.of(
                WalName.segment(
                    timeline, control.newest().lsn().bytes(), control.walSegmentBytes()))
            : Optional.empty());
  }
}
