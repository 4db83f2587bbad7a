package dev.matriarch.actors.upkeep;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.data.ArchiveReader;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the timelines that another server, such as a restored copy, has begun in the WAL archive.
 * It looks in advance, so that an election can skip their numbers without waiting for the archive.
 */
public final class ForeignTimelines implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ForeignTimelines.class);
  private static final Duration EVERY = Duration.ofSeconds(10);

  /** A faulty command may succeed for every name. */
  private static final int SKIPPED_MAX = 100;

  private static final String STOP_THE_WRITER = "Turn archiving off on copies of this database";

  /** What decides which archive is read. */
  private record Source(String systemIdentifier, DynamicSettings dynamic, PostgresSettings own) {}

  private record Subject(Source source, int timeline, boolean isPrimary) {}

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;
  private final NavigableSet<Integer> found = new ConcurrentSkipListSet<>();
  private final Set<Integer> asked = new ConcurrentSkipListSet<>();
  private final Set<Integer> absent = new ConcurrentSkipListSet<>();
  private volatile int highest;

  /** The cluster's timeline, if the archive has another server's history file for it. */
  private volatile int contested;

  private Optional<Source> source = Optional.empty();
  private volatile Optional<ArchiveReader> archive = Optional.empty();
  private int verified;

  public ForeignTimelines(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = RepeatedCheck.ofArchive("look for timelines in the WAL archive", EVERY, problems);
  }

  /** The highest one seen, or 0. It outlasts an outage of the archive. */
  public int highest() {
    return highest;
  }

  /** Their numbers, including those that the cluster has skipped since. For any thread. */
  public Set<Integer> numbers() {
    return Set.copyOf(found);
  }

  /**
   * Whether the archive lacks a timeline that the cluster has skipped; a leader that this member
   * never followed may have used it. False until the next check has looked. For any thread.
   */
  boolean isAbsent(int timeline) {
    asked.add(timeline);
    return absent.contains(timeline);
  }

  /** Empty if no command for reading the archive is known. For any thread. */
  Optional<ArchiveReader> archive() {
    return archive;
  }

  /** Called after each decision. Only the leader reports: another member's record may be stale. */
  public void look(NodeState node, Duration now) {
    var subject =
        node.record()
            .filter(it -> !it.followsSource() && !node.work().rebuildsData())
            .flatMap(record ->
                record
                    .systemIdentifier()
                    .map(it ->
                        new Subject(
                            new Source(it, node.dynamic(), host.settings()),
                            record.timeline(),
                            node.servesAsLeader())));
    subject.ifPresentOrElse(
        it -> checks.run(Set.copyOf(asked), now, () -> check(it)), () -> checks.suspend(now));
    problems.report(
        ConditionCode.FOREIGN_TIMELINE,
        "foreign timeline",
        subject.filter(Subject::isPrimary).flatMap(it -> problem(it.timeline())));
  }

  private Optional<String> problem(int timeline) {
    if (contested == timeline) {
      return Optional.of(
          "shares its timeline with another server: %s in the WAL archive differs from its own. %s, switch over, and take a new backup"
              .formatted(WalName.history(timeline), STOP_THE_WRITER));
    }
    return Optional.ofNullable(found.higher(timeline))
        .map(it ->
            "found another server's %s in the WAL archive, which a recovery to the latest timeline would follow. %s, and switch over to a later timeline"
                .formatted(WalName.history(it), STOP_THE_WRITER));
  }

  private void check(Subject current) throws IOException {
    select(current.source());
    var timeline = current.timeline();
    var last = timeline;
    while (last < timeline + SKIPPED_MAX && read(last + 1).isPresent()) {
      last++;
      highest = Math.max(highest, last);
      if (found.add(last)) {
        LOG.info(
            "the WAL archive has {}; a promotion will skip that timeline", WalName.history(last));
      }
    }
    found.tailSet(last, false).clear();
    if (current.isPrimary()) {
      if (timeline > 1 && timeline != verified) {
        compare(timeline);
      }
      for (int number : asked) {
        if (!found.contains(number) && !absent.contains(number)) {
          (has(number, timeline) ? found : absent).add(number);
        }
      }
    }
  }

  /**
   * A failed read looks like a missing file, so the current history file must be readable. It is
   * archived before any number is asked for.
   */
  private boolean has(int number, int timeline) throws IOException {
    var works = archive.isEmpty() || read(timeline).isPresent();
    var isPresent = read(number).isPresent();
    if (!isPresent && !works) {
      throw new IOException(
          "restore_command cannot read %s, so %s is not archived yet. Make it read this cluster's WAL archive"
              .formatted(WalName.history(timeline), WalName.history(number)));
    }
    return isPresent;
  }

  /** Another server may have taken the number between the last check and the election. */
  private void compare(int timeline) throws IOException {
    var archived = read(timeline);
    if (archived.isPresent()) {
      var file = host.dataDir().resolve("pg_wal").resolve(WalName.history(timeline));
      // The archiver may still be writing it.
      if (Files.readString(file, StandardCharsets.ISO_8859_1).startsWith(archived.get())) {
        verified = timeline;
        contested = 0;
      } else {
        contested = timeline;
      }
    }
  }

  private Optional<String> read(int timeline) throws IOException {
    return archive.isPresent() ? archive.get().history(timeline) : Optional.empty();
  }

  private void select(Source next) {
    if (source.equals(Optional.of(next))
        || !(host.resources().tools().find()
            instanceof PostgresInstallation.Search.Found(var tools))) {
      return;
    }
    var conf = new PgConf(ConfLocation.of(next.own()), tools.binaries().version());
    if (Files.notExists(conf.own())) {
      return;
    }
    var selected =
        new SettingLookup(tools.binaries(), tools.user(), conf, PgConf.RESTORE_COMMAND)
            .with(EffectiveParameters.of(next.dynamic(), next.own(), host.agent().scope()))
            .filter(it -> !it.isBlank())
            .or(() ->
                next.dynamic()
                    .backup()
                    .map(it -> "pgbackrest --stanza=" + it.stanza() + " archive-get %f \"%p\""))
            .map(it -> new ArchiveReader(host.dataDir(), it));
    if (!selected.equals(archive)
        || source.filter(it -> it.systemIdentifier().equals(next.systemIdentifier())).isEmpty()) {
      found.clear();
      absent.clear();
    }
    archive = selected;
    source = Optional.of(next);
  }

  @Override
  public void close() {
    checks.cancel();
  }
}
