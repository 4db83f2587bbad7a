package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.protocol.upgrade.UpgradeWork;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.UpgradeLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's work from the confirmation until the converted data is on all holders. It blocks.
 */
final class Conversion {
  private static final Logger LOG = LoggerFactory.getLogger(Conversion.class);

  /** A standby that needs longer for a step is cloned instead. */
  static final Duration STANDBY_TIMEOUT = Duration.ofSeconds(30);

  /** In Base64 this is half of the largest message between agents. */
  static final int PART_BYTES = 96 * 1024;

  private final PostgresHost host;
  private final UpgradeLinks links;
  private final UpgradePlan plan;
  private final Consumer<String> activity;
  private final UpgradeDirectories directories;
  private final ScratchCluster old;
  private final ScratchCluster next;
  private final Snapshot snapshot;

  /** Does all that is possible while the primary runs. */
  Conversion(PostgresHost host, UpgradeLinks links, UpgradePlan plan, Consumer<String> activity)
      throws IOException, SQLException, InterruptedException {
    this.host = host;
    this.links = links;
    this.plan = plan;
    this.activity = activity;

    var view = links.cluster().view();
    var problems = new ArrayList<>(UpgradePolicy.problems(view, plan));
    var members =
        Stream.concat(Stream.of(plan.owner()), UpgradePolicy.others(view).map(MemberStatus::node))
            .toList();
    try (var prepared =
        UpgradeLinks.Parallel.start(
            members, it -> links.call(it, new PeerCall.Prepare(plan), STANDBY_TIMEOUT))) {
      prepared.failures().forEach((member, reason) -> problems.add(member + ": " + reason));
    }
    if (!problems.isEmpty()) {
      throw new StepFailure(String.join("\n", problems));
    }
    directories = UpgradeDirectories.of(host, plan.suffix());
    var _ = directories.createDirectory(directories.work());
    var facts = ServerFacts.of(host);
    next =
        new ScratchCluster(
            Programs.of(host, plan.to()), facts, directories.next(), directories.work());
    next.create(directories.wal());
    snapshot = Snapshot.of(host, directories);
    old =
        new ScratchCluster(
            Programs.of(host, plan.from()), facts, snapshot.path(), directories.work());
  }

  /** The primary must have stopped. An interrupt ends the work. */
  UpgradeWork.Converted run(List<NodeId> standbys) throws IOException, InterruptedException {
    var control = old.programs().control(host.dataDir());
    if (control.state() != ControlData.State.SHUT_DOWN) {
      throw new StepFailure("PostgreSQL did not shut down cleanly");
    }
    var replay = new PeerCall.Replay(control.checkpoint());
    try (var replayed =
        UpgradeLinks.Parallel.start(standbys, it -> links.call(it, replay, STANDBY_TIMEOUT))) {
      var notes = List.copyOf(convert(control));
      activity.accept("waiting for the standbys to replay the last checkpoint");
      var converted = next.programs().control(next.directory());
      return new UpgradeWork.Converted(
          converted.systemIdentifier(),
          converted.newest().timeline(),
          control.checkpoint(),
          notes,
          replayed.failures());
    }
  }

  private List<String> convert(ControlData control) throws IOException {
    snapshot.create(control);
    old.configure();
    var began = HostClock.now();
    var notes =
        new PgUpgrade(old, next, plan.options().losesLogical())
            .run(it -> activity.accept("pg_upgrade: " + it));
    LOG.info("pg_upgrade took {} ms", HostClock.now().minus(began).toMillis());
    snapshot.deleteFromTablespaces(plan.to());
    next.unconfigure();
    return notes;
  }

  /** Returns why standbys could not link their data. */
  SortedMap<NodeId, String> distribute(List<NodeId> standbys, PeerCall.Link link)
      throws IOException, InterruptedException {
    var parcel = new Parcel(directories);
    parcel.pack(snapshot);
    try (var linked =
        UpgradeLinks.Parallel.start(
            standbys,
            member -> {
              send(parcel, member);
              var _ = links.call(member, link, plan.linkTimeout());
            })) {
      directories.complete(plan.id());
      return linked.failures();
    }
  }

  /** One part at a time, so that heartbeats do not queue behind it. */
  private void send(Parcel parcel, NodeId member) throws IOException, InterruptedException {
    try (var content = Files.newInputStream(parcel.path())) {
      var offset = 0L;
      for (var part = content.readNBytes(PART_BYTES);
          part.length > 0;
          part = content.readNBytes(PART_BYTES)) {
        var call =
            new PeerCall.Receive(plan.suffix(), offset, Base64.getEncoder().encodeToString(part));
        var _ = links.call(member, call, STANDBY_TIMEOUT);
        offset += part.length;
      }
    }
  }
}
