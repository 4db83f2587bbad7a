package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.DataIdentity;
import dev.matriarch.postgres.data.DirectorySwap;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This member's converted data, from the moment it is complete until it is adopted or discarded.
 */
public final class UpgradedDataSwitch {
  private static final Logger LOG = LoggerFactory.getLogger(UpgradedDataSwitch.class);
  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);
  private static final String CONTROL = "global/pg_control";

  /** The content of the file. */
  record Stored(String suffix, PreparedUpgrade upgrade) {}

  private interface Work {
    void run() throws IOException;
  }

  private final PostgresHost host;
  private final NodeInbox inbox;
  private final StepFile<Stored> file;

  public UpgradedDataSwitch(PostgresHost host, NodeInbox inbox) {
    this.host = host;
    this.inbox = inbox;
    file = StepFile.of(host, "upgrade-prepared", Stored.class);
  }

  /** What an earlier agent has left. Without it the member is cloned, which loses nothing. */
  public Optional<PreparedUpgrade> left() {
    try {
      return file.read().map(Stored::upgrade);
    } catch (IOException | StepFailure e) {
      LOG.warn("could not read the prepared upgrade: {}", StepFailure.reason(e));
      return Optional.empty();
    }
  }

  boolean exists() {
    return Files.exists(file.path());
  }

  /** From here on, the node machine decides. On the leader it proposes the upgrade. */
  void announce(UpgradeDirectories directories, PreparedUpgrade upgrade) throws IOException {
    file.write(new Stored(directories.suffix(), upgrade));
    inbox.send(now -> new NodeInput.UpgradePrepared(now, upgrade));
  }

  /** Returns at once. */
  public void adopt() {
    settle(this::swap);
  }

  /** Returns at once. */
  public void discard() {
    settle(() -> UpgradeDirectories.deleteAll(host));
  }

  private void settle(Work work) {
    BackgroundTask.start(
        "upgrade-switch",
        () -> {
          while (true) {
            try {
              work.run();
              file.delete();
              inbox.send(NodeInput.UpgradeSettled::new);
              return;
            } catch (IOException | RuntimeException e) {
              LOG.warn(
                  "could not complete the upgrade on this member, trying again: {}",
                  StepFailure.reason(e));
              LockSupport.parkNanos(RETRY_AFTER.toNanos());
            }
          }
        });
  }

  /** A repetition completes what was interrupted. */
  private void swap() throws IOException {
    var stored = file.read().orElseThrow();
    var directories = UpgradeDirectories.of(host, stored.suffix());
    var swap =
        new DirectorySwap(
            host.dataDir(),
            host.resources().guardian().controlDir(),
            directories.next().toString());
    if (!swap.isDone()) {
      var hasOldData = PgVersion.majorOf(host.dataDir()).isPresent();
      if (Files.notExists(directories.next())
          || (hasOldData && !isConverted(host.dataDir(), stored.upgrade()))) {
        LOG.warn(
            "the data has changed since it was linked for the upgrade; this member will be cloned");
        UpgradeDirectories.deleteAll(host);
        return;
      }
      if (hasOldData) {
        // The synchronous set names the data by its ID, and goes on counting on it.
        IncarnationFile.restore(directories.next(), IncarnationFile.contentOf(host.dataDir()));
      }
      swap.run();
    }
    // As pg_upgrade does: the old data shares its table files with the new data, and must never
    // run.
    for (var old : host.ownDirectories().beside(host.dataDir())) {
      if (old.toString().endsWith(".replaced") && isConverted(old, stored.upgrade())) {
        Files.move(
            old.resolve(CONTROL), old.resolve(CONTROL + ".old"), StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.syncDirectory(old.resolve("global"));
      }
    }
  }

  static boolean isConverted(Path directory, PreparedUpgrade upgrade) {
    return ControlFile.read(directory)
        .filter(it -> upgrade.fits(it.newest(), it.state().isUncleanPrimary()))
        .isPresent();
  }

  /** Whether an upgrade has replaced the data in {@code directory}. */
  static boolean isOfEarlierVersion(Path directory, ClusterRecord record) throws IOException {
    var identifier = DataIdentity.of(directory).map(DataIdentity::systemIdentifier);
    return record
        .generation()
        .filter(it -> PgVersion.majorOf(directory).orElse(it.major()) < it.major())
        .filter(it -> identifier.filter(it.formerIdentifiers()::contains).isPresent())
        .isPresent();
  }
}
