package dev.matriarch.upgrade;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A primary without an agent, which also has the programs of the newest PostgreSQL. */
record OldServer(TestHost host, int major) implements AutoCloseable {
  static final int NEXT = ServerTraits.NEWEST;
  private static final Map<String, Object> LOGICAL =
      Map.of("postgresql", Map.of("parameters", Map.of("wal_level", "logical")));

  static OldServer start(String version, String parameters, String more) throws IOException {
    var root = TestPlace.directory("matriarch");
    var major = Integer.parseInt(version.substring(0, 2));
    var programs =
        Files.createSymbolicLink(
            root.resolve("" + major), TestPrograms.unpacked("postgresql", version));
    Files.createSymbolicLink(
        root.resolve("" + NEXT), TestPrograms.unpacked("postgresql", "" + NEXT));
    var host = new TestHost("a", root, parameters, "", more, programs);
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxrwxrwx"));
    var dynamic = DynamicSettingsReader.read(LOGICAL).settings();
    StepFailure.unless(
        host.postgres.initialise(dynamic, () -> HostClock.bootMillis() + 1_800_000, _ -> {}));
    return new OldServer(host, major);
  }

  UpgradePlan plan(boolean losesLogical) {
    return new UpgradePlan(
        1,
        ".20270314T020000.upgrade",
        major,
        new UpgradeRequest.Options(NEXT, Optional.empty(), 300, losesLogical),
        host.name(),
        List.of(),
        Optional.empty());
  }

  UpgradeDirectories directories() throws IOException {
    return UpgradeDirectories.of(host.postgres, plan(false).suffix());
  }

  ScratchCluster createNext() throws IOException, SQLException {
    var work = directories().createDirectory(directories().work());
    var next =
        new ScratchCluster(
            Programs.of(host.postgres, NEXT),
            ServerFacts.of(host.postgres),
            directories().next(),
            work);
    next.create(Optional.empty());
    return next;
  }

  /** Stops the server, and returns the snapshot. */
  ScratchCluster stopFor(ScratchCluster next) throws IOException, SQLException {
    var snapshot = Snapshot.of(host.postgres, directories());
    StepFailure.unless(host.postgres.stopFast(List.of(), PgStop.DRAIN));
    var old =
        new ScratchCluster(
            Programs.of(host.postgres, major), next.facts(), snapshot.path(), next.work());
    snapshot.create(old.programs().control(host.dataDir()));
    old.configure();
    return old;
  }

  @Override
  public void close() throws IOException {
    host.close();
  }
}
