package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.replacement.MemberFacts;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Base64;

/** What a member does for the leader's {@link Conversion}. All calls block. */
record StandbyWork(PostgresHost host) {

  private static final Duration POLL_EVERY = Duration.ofMillis(50);

  void prepare(UpgradePlan plan) throws IOException {
    UpgradeDirectories.deleteAll(host);
    // The confirmation can come long after the check.
    StepFailure.ifAny(UpgradeDirectories.of(host, plan.suffix()).problems());
    ConfLocation.of(host.settings()).copyForVersion(plan.to());
    // The restartpoint in the outage then has little to write.
    checkpoint();
  }

  void replay(Position checkpoint) throws InterruptedException {
    var deadline = HostClock.now().plus(Conversion.STANDBY_TIMEOUT).minusSeconds(1);
    while (!isAt(checkpoint)) {
      if (HostClock.now().compareTo(deadline) > 0) {
        throw new StepFailure("it has not replayed the leader's shutdown checkpoint.");
      }
      Thread.sleep(POLL_EVERY);
      checkpoint();
    }
  }

  private boolean isAt(Position checkpoint) {
    return ControlFile.read(host.dataDir())
        .filter(it -> it.newest().equals(checkpoint))
        .isPresent();
  }

  private void checkpoint() {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, Conversion.STANDBY_TIMEOUT)) {
      Sql.execute(connection, "CHECKPOINT");
    } catch (SQLException e) {
      throw new StepFailure(StepFailure.reason(e));
    }
  }

  void receive(PeerCall.Receive part) throws IOException {
    var directories = UpgradeDirectories.of(host, part.suffix());
    var _ = directories.createDirectory(directories.work());
    var file = new Parcel(directories).path();
    if (part.offset() != (Files.exists(file) ? Files.size(file) : 0)) {
      throw new StepFailure("a part of the converted catalog is missing.");
    }
    Files.write(
        file,
        Base64.getDecoder().decode(part.content()),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  UpgradeDirectories link(PeerCall.Link call) throws IOException {
    if (!UpgradedDataSwitch.isConverted(host.dataDir(), call.upgrade())) {
      throw new StepFailure("its data is not at the leader's shutdown checkpoint.");
    }
    var directories = UpgradeDirectories.of(host, call.plan().suffix());
    new Parcel(directories).unpack();
    // Replication works across this difference, but pages without checksums would be unreadable.
    var converted = Programs.of(host, call.plan().to()).control(directories.next());
    if (converted.dataChecksums()
        != Programs.of(host, call.plan().from()).control(host.dataDir()).dataChecksums()) {
      throw new StepFailure(MemberFacts.OTHER_CHECKSUMS);
    }
    directories.complete(call.plan().id());
    return directories;
  }
}
