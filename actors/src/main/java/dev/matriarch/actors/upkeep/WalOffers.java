package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.ArchiveCommand;
import dev.matriarch.postgres.data.ArchiveReader;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.wal.SegmentPadding;
import dev.matriarch.postgres.wal.UnarchivedWal.Directory;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.RefusalRules.Copy;
import dev.matriarch.protocol.backup.UnarchivedWalRules;
import dev.matriarch.protocol.backup.UnarchivedWalRules.Peers;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.SegmentRange;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offers files that are set aside to {@code archive_command}, and removes those that the archive
 * has. A file that is refused goes behind the others, so that it blocks none of them.
 */
final class WalOffers {
  private static final Logger LOG = LoggerFactory.getLogger(WalOffers.class);
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  /** No further file is begun after this time, because the leader may have changed. */
  private static final Duration ROUND = Duration.ofSeconds(3);

  /** pgBackRest's exit status if the archive has a file of this name with another checksum. */
  private static final int OTHER_CHECKSUM = 45;

  /** Higher ones mean that the command was not found, or was killed. */
  private static final int REFUSAL_MAX = 125;

  private final PostgresHost host;
  private final Supplier<Optional<ArchiveReader>> reader;
  private final Map<String, Integer> failures = new HashMap<>();
  private Optional<String> failure = Optional.empty();

  /** The files that have been refused since this member last archived one. */
  private final Set<String> refused = new HashSet<>();

  /** The files whose last refusal came before that. */
  private final Set<String> overtaken = new HashSet<>();

  private Optional<String> ownBacklogStart = Optional.empty();
  private Duration dueAt = Duration.ZERO;

  /**
   * @param reader is empty if no command for reading the archive is known
   */
  WalOffers(PostgresHost host, Supplier<Optional<ArchiveReader>> reader) {
    this.host = host;
    this.reader = reader;
  }

  /** Why a file is still there after its last offer. It never quotes the command's output. */
  Optional<String> failure() {
    return failure;
  }

  /** No file is left. */
  void reset() {
    failures.clear();
    failure = Optional.empty();
    refused.clear();
    overtaken.clear();
  }

  /** A primary's own archiver runs the same command on the same host. */
  void observe(Optional<ArchiveBacklog> own) {
    var start = own.map(ArchiveBacklog::firstSegment);
    if (start.isPresent()
        && ownBacklogStart.filter(it -> it.compareTo(start.get()) < 0).isPresent()) {
      succeeded();
    }
    ownBacklogStart = start;
  }

  private void succeeded() {
    overtaken.addAll(refused);
    refused.clear();
  }

  /** Begins with the files that a member has reported as missing. */
  void offer(Directory directory, List<String> names, Peers peers, Lineage cluster)
      throws IOException {
    var found = host.resources().tools().found();
    if (names.isEmpty() || found.isEmpty() || HostClock.now().compareTo(dueAt) < 0) {
      return;
    }
    var tools = found.get();
    var mode = new ConfiguredArchiving(host).mode();
    if (mode.equals("off")) {
      for (var name : names) {
        directory.remove(name);
      }
      LOG.info("not archiving the WAL in {}, because archive_mode is off", directory.path());
      return;
    }
    var command = command(tools);
    // With archive_mode = always, a standby's own archiver goes first.
    var queued = mode.equals("on") ? Set.<String>of() : new ArchiveQueue(host.dataDir()).pending();
    var groups =
        names.stream()
            .filter(it -> !queued.contains(it))
            .sorted(Comparator.comparing(it -> failures.getOrDefault(it, 0)))
            .collect(Collectors.partitioningBy(peers::isProbablyArchived));
    for (var group : List.of(false, true)) {
      var end = HostClock.now().plus(ROUND);
      for (var name : groups.getOrDefault(group, List.of())) {
        if (HostClock.now().compareTo(end) > 0) {
          return;
        }
        if (!offer(command, directory, name, peers, cluster)) {
          failures.merge(name, 1, Integer::sum);
          dueAt = HostClock.now().plus(RETRY_AFTER);
          break;
        }
        directory.remove(name);
        failures.remove(name);
        if (failures.isEmpty()) {
          failure = Optional.empty();
        }
      }
    }
  }

  /** Empty if PostgreSQL uses none. */
  private Optional<ArchiveCommand> command(Tools tools) {
    var text = new ConfiguredArchiving(host).command();
    return text.isEmpty()
        ? Optional.empty()
        : Optional.of(new ArchiveCommand(text, host.dataDir(), tools.user(), COMMAND_TIMEOUT));
  }

  /** Returns whether the file can be removed. */
  private boolean offer(
      Optional<ArchiveCommand> command,
      Directory directory,
      String name,
      Peers peers,
      Lineage cluster)
      throws IOException {
    if (WalName.isSegment(name)
        && !SegmentPadding.clearIfIntact(host.dataDir(), directory.path(), name)) {
      LOG.warn("not archiving {}, which has been overwritten", directory.path().resolve(name));
      if (UnarchivedWalRules.isLoss(name, peers)) {
        host.archiveGap().record("this member's copy of %s was overwritten".formatted(name));
      }
      return true;
    }
    // pgBackRest would replace the file of a leader that has used this timeline ID.
    if (directory.isPlaceholder(name) && reader.get().isPresent()) {
      var copy = compare(directory, name, peers, cluster);
      if (copy != Copy.ABSENT) {
        return removesDuplicate(directory, name, copy, peers, cluster)
            || failed(name, "it might replace the archive's file of that name", "");
      }
    }
    if (command.isEmpty()) {
      return removesDuplicate(
              directory, name, compare(directory, name, peers, cluster), peers, cluster)
          || failed(name, "the agent can archive only with an archive_command", "");
    }
    return switch (command.get().run(directory.path(), name)) {
      case PgCommand.Result.Exited(var code, _, _) when code == 0 -> {
        LOG.info("archived {}, which this member had set aside", name);
        succeeded();
        noteArchived(directory, name, cluster);
        yield true;
      }
      case PgCommand.Result.Exited(var code, _, var output) -> {
        var copy =
            command.get().isPgBackRestError(code) || code > REFUSAL_MAX
                ? (code == OTHER_CHECKSUM ? Copy.DIFFERENT : Copy.ABSENT)
                : compare(directory, name, peers, cluster);
        yield removesDuplicate(directory, name, copy, peers, cluster)
            || failed(name, "archive_command exited with status " + code, output);
      }
      case PgCommand.Result.TimedOut(var after, var output) ->
          failed(
              name, "archive_command was canceled after %d s".formatted(after.toSeconds()), output);
      case PgCommand.Result.NotRun(var reason) -> throw new InterruptedIOException(reason);
    };
  }

  private Copy compare(Directory directory, String name, Peers peers, Lineage cluster)
      throws IOException {
    var archive = reader.get();
    var known =
        Optional.of(WalName.history(cluster.timeline()))
            .filter(it -> cluster.timeline() > 1 && !peers.isQueued(it));
    return archive.isPresent()
        ? archive.get().compare(directory.path(), name, known)
        : Copy.UNKNOWN;
  }

  private boolean removesDuplicate(
      Directory directory, String name, Copy copy, Peers peers, Lineage cluster)
      throws IOException {
    if (!UnarchivedWalRules.isDuplicate(name, copy, peers, overtaken.remove(name))) {
      refused.add(name);
      return false;
    }
    LOG.info("not archiving {}, because another member has archived it", name);
    if (copy == Copy.IDENTICAL) {
      noteArchived(directory, name, cluster);
    } else {
      new ArchiveQueue(host.dataDir()).markArchived(name);
    }
    return true;
  }

  private void noteArchived(Directory directory, String name, Lineage cluster) throws IOException {
    if (WalName.isSegment(name)) {
      host.archivedRanges(directory.origin()).add(SegmentRange.of(name), cluster.segmentBytes());
    }
    new ArchiveQueue(host.dataDir()).markArchived(name);
  }

  private boolean failed(String name, String why, String output) {
    if (!failure.equals(Optional.of(why))) {
      LOG.warn("could not archive {}: {}{}", name, why, output.isEmpty() ? "" : ": " + output);
    }
    failure = Optional.of(why);
    return false;
  }
}
