package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.replacement.DiskReserve;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Upgrades a copy of the schema, and estimates the outage. pg_upgrade --check does not find all
 * that fails, such as a view on a removed catalog column.
 */
final class UpgradeTrial {
  /** Fewer take less than a second. */
  private static final long LARGE_OBJECTS_MIN = 1000;

  private static final long LARGE_OBJECTS_SAMPLE = 20_000;

  /**
   * The parts of the outage.
   *
   * @param copying of the snapshot, and into and out of the parcel
   */
  record Estimate(Duration schema, Duration largeObjects, Duration copying, long parcelBytes) {
    Duration total() {
      return schema.plus(largeObjects).plus(copying);
    }
  }

  private final PostgresHost host;
  private final Consumer<String> notes;
  private final Path work;
  private final UpgradeDirectories copy;
  private final ScratchCluster old;
  private final ScratchCluster next;

  UpgradeTrial(PostgresHost host, UpgradePlan plan, Consumer<String> notes)
      throws IOException, SQLException {
    this.host = host;
    this.notes = notes;
    var directories = UpgradeDirectories.of(host, plan.suffix());
    work = directories.createDirectory(directories.work());
    copy = new UpgradeDirectories(work.resolve("old"), "-upgraded");
    var facts = ServerFacts.of(host);
    old = new ScratchCluster(Programs.of(host, plan.from()), facts, copy.data(), work);
    next = new ScratchCluster(Programs.of(host, plan.to()), facts, copy.next(), work);
  }

  Estimate run() throws IOException, InterruptedException {
    var estimate = new CompletableFuture<Estimate>();
    new DiskReserve(List.of(work))
        .during(() -> estimate.complete(measure()), () -> UpgradeDirectories.deleteAll(host));
    return estimate.join();
  }

  private Estimate measure() throws IOException, SQLException, InterruptedException {
    var size = CatalogSize.of(host);
    var largeObjects = largeObjects(size.largeObjects());
    var script = work.resolve("schema.sql");
    old.programs()
        .runClient(
            "pg_dumpall",
            List.of(
                "--schema-only",
                "--no-tablespaces",
                "--no-subscriptions",
                "--no-role-passwords",
                "--no-sync",
                "--lock-wait-timeout=60000",
                "--file=" + script));
    var schema = upgrade(script);
    var bytes = new AtomicLong();
    FileTree.walk(copy.next(), (_, file) -> bytes.addAndGet(file.size()));
    var _ = copy.createDirectory(copy.work());
    var parcel = new Parcel(copy);
    var packing = time(() -> parcel.pack(new Snapshot(copy)));
    UpgradeDirectories.delete(copy.next());
    var writing = time(parcel::unpack);
    var copying =
        scaled(packing.plus(writing), bytes.get() + size.transactionBytes(), bytes.get())
            .plus(scaled(writing, size.bytes(), bytes.get()));
    return new Estimate(
        schema, largeObjects, copying, Files.size(parcel.path()) + size.transactionBytes());
  }

  /** A dump of the schema leaves them out, but pg_upgrade creates each one. */
  private Duration largeObjects(long count) throws IOException, SQLException, InterruptedException {
    if (count < LARGE_OBJECTS_MIN) {
      return Duration.ZERO;
    }
    var sample = Math.min(count, LARGE_OBJECTS_SAMPLE);
    var added = withLargeObjects(sample).minus(withLargeObjects(0));
    return added.isNegative() ? Duration.ZERO : scaled(added, count, sample);
  }

  private Duration withLargeObjects(long count)
      throws IOException, SQLException, InterruptedException {
    var script = work.resolve("objects.sql");
    var sql = "SELECT count(lo_create(0)) FROM generate_series(1, %d);".formatted(count);
    var _ = OwnedFile.replace(script, sql.getBytes(StandardCharsets.UTF_8), work);
    return upgrade(script);
  }

  private Duration upgrade(Path script) throws IOException, SQLException, InterruptedException {
    for (var cluster : List.of(old, next)) {
      UpgradeDirectories.delete(cluster.directory());
      cluster.create(Optional.empty());
    }
    old.runScript(script).stream()
        .filter(it -> !it.equals("role \"%s\" already exists".formatted(old.facts().installUser())))
        .findFirst()
        .ifPresent(it ->
            notes.accept(
                "The rehearsal does not test a part of the schema, which it could not copy: %s. If pg_upgrade fails on that part too, the old primary starts again."
                    .formatted(it)));
    return time(() ->
        new PgUpgrade(old, next, false)
            .run(_ -> {}).stream().filter(it -> it.startsWith(PgUpgrade.WARNS)).forEach(notes));
  }

  static Duration time(DiskReserve.Work work)
      throws IOException, SQLException, InterruptedException {
    var began = HostClock.now();
    work.run();
    return HostClock.now().minus(began);
  }

  static Duration scaled(Duration measured, long real, long sample) {
    return measured.multipliedBy(real).dividedBy(sample);
  }
}
