package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.postgres.process.RunningPostmaster;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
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
  private static final Duration POLL_EVERY = Duration.ofMillis(20);

  /** A standby that needs longer for a step is cloned instead. */
  static final Duration STANDBY_TIMEOUT = Duration.ofSeconds(30);

  /** In Base64 this is half of the largest message between agents. */
  static final int PART_BYTES = 96 * 1024;

  /** The converted data, and what the operator should know afterwards. */
  record Result(PreparedUpgrade upgrade, List<String> notes) {}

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
    activity.accept("creating the new data directory");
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

  /** The outage must have been requested. An interrupt ends the work. */
  Result run() throws IOException, InterruptedException {
    activity.accept("stopping the primary");
    while (RunningPostmaster.in(host.dataDir()).isPresent()
        || links.cluster().view().self().state() != PgState.STOPPED) {
      Thread.sleep(POLL_EVERY);
    }
    var control = old.programs().control(host.dataDir());
    if (control.state() != ControlData.State.SHUT_DOWN) {
      throw new StepFailure("PostgreSQL did not shut down cleanly");
    }
    var standbys = Stream.concat(plan.linked().stream(), plan.kept().stream()).toList();
    var replay = new PeerCall.Replay(control.checkpoint());
    try (var replayed =
        UpgradeLinks.Parallel.start(standbys, it -> links.call(it, replay, STANDBY_TIMEOUT))) {
      var notes = new ArrayList<>(convert(control));
      activity.accept("waiting for the standbys to replay the last checkpoint");
      Map<NodeId, String> failures = replayed.failures();
      if (plan.kept().filter(failures::containsKey).isPresent()) {
        throw new StepFailure(
            "%s cannot keep the old data: %s"
                .formatted(plan.kept().get(), failures.get(plan.kept().get())));
      }
      var ready = plan.linked().stream().filter(it -> !failures.containsKey(it)).toList();
      var converted = next.programs().control(next.directory());
      var holders = Stream.concat(Stream.of(plan.owner()), ready.stream()).toList();
      var change =
          new RecordChange.Replace(
              plan.id(),
              converted.systemIdentifier(),
              plan.to(),
              converted.newest().timeline(),
              holders);
      var upgrade = new PreparedUpgrade(change, control.checkpoint());
      failures.putAll(distribute(ready, new PeerCall.Link(plan, upgrade, List.copyOf(notes))));
      var reasons =
          failures.entrySet().stream()
              .map(it -> "%s could not link its data: %s".formatted(it.getKey(), it.getValue()))
              .toList();
      if (plan.linked().size() - failures.size()
          < UpgradePolicy.linksNeeded(links.cluster().view(), plan)) {
        throw new StepFailure("too few standbys have the new data. " + String.join("\n", reasons));
      }
      reasons.forEach(it -> notes.add(it + " It is cloned instead."));
      return new Result(upgrade, notes);
    }
  }

  private List<String> convert(ControlData control) throws IOException {
    activity.accept("running pg_upgrade");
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

  private SortedMap<NodeId, String> distribute(List<NodeId> standbys, PeerCall.Link link)
      throws IOException, InterruptedException {
    activity.accept("linking the data on the standbys");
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
