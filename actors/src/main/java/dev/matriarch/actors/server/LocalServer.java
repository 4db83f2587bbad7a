package dev.matriarch.actors.server;

import dev.matriarch.actors.event.Event;
import dev.matriarch.actors.operation.CheckpointBeforeStop;
import dev.matriarch.actors.operation.CurrentOperation;
import dev.matriarch.actors.operation.Operations;
import dev.matriarch.actors.settings.LeaderComparison;
import dev.matriarch.actors.upkeep.AheadWatch;
import dev.matriarch.actors.upkeep.ArchiveWatch;
import dev.matriarch.actors.upkeep.ChecksumWatch;
import dev.matriarch.actors.upkeep.CollationWatch;
import dev.matriarch.actors.upkeep.CommitSettingsWatch;
import dev.matriarch.actors.upkeep.ConfigurationWatch;
import dev.matriarch.actors.upkeep.ForeignTimelines;
import dev.matriarch.actors.upkeep.GuardianKeeper;
import dev.matriarch.actors.upkeep.JobReport;
import dev.matriarch.actors.upkeep.PrimaryChores;
import dev.matriarch.actors.upkeep.RehearsalWatch;
import dev.matriarch.actors.upkeep.RewindLoginWatch;
import dev.matriarch.actors.upkeep.StallWatch;
import dev.matriarch.actors.upkeep.StandbyIdentityWatch;
import dev.matriarch.actors.upkeep.StreamTlsWatch;
import dev.matriarch.actors.upkeep.SyncKeeper;
import dev.matriarch.actors.upkeep.UnarchivedWalWatch;
import dev.matriarch.actors.upkeep.UpstreamAddressWatch;
import dev.matriarch.actors.upkeep.VolumeWatch;
import dev.matriarch.actors.upkeep.WalReceiverRetry;
import dev.matriarch.actors.upkeep.WraparoundWatch;
import dev.matriarch.actors.upkeep.WriteAttempts;
import dev.matriarch.backup.job.ArchiveAccessWatch;
import dev.matriarch.backup.job.Backups;
import dev.matriarch.backup.recovery.ConfigurationBackup;
import dev.matriarch.backup.recovery.RecoveryNote;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Precheck;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.conf.RepositoryFeed;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.WalReceiverWakeUp;
import dev.matriarch.postgres.sql.ArrivingWal;
import dev.matriarch.postgres.sql.OldestTransactions;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryContact;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.replacement.NewData;
import dev.matriarch.routing.address.KeeperPipe;
import dev.matriarch.routing.address.VirtualAddresses;
import dev.matriarch.routing.pgbouncer.PgBouncerKeeper;
import dev.matriarch.upgrade.UpgradedDataSwitch;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** Performs the node machine's effects on the local PostgreSQL, and runs its background jobs. */
public final class LocalServer {
  /** What the background jobs add to the member's status. */
  public record Upkeep(
      boolean ready,
      Rebuilding.Amount copied,
      Optional<Rehearsal> rehearsal,
      Optional<ArchiveBacklog> archiveBacklog,
      Optional<ArchiveRepair> archiveRepair,
      Optional<BackupReport> backup,
      VolumeWatch.Found files,
      long periodsAlone) {
    public static final Upkeep NONE =
        new Upkeep(
            false,
            Rebuilding.Amount.UNKNOWN,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            VolumeWatch.Found.NONE,
            0);
  }

  private final PostgresHost host;
  private final NodeInbox inbox;
  private final ActorRef<Probe.Command> probe;
  private final ActorRef<WalReceiverRetry.Command> streamRetry;
  private final ArrivingWal arriving;
  private final GuardianKeeper guardian;
  private final CurrentOperation current;
  private final Operations operations;
  private final SyncKeeper sync;
  private final WriteAttempts writes;
  private final PrimaryChores chores;
  private final RehearsalWatch rehearsals;
  private final RewindLoginWatch rewindLogin;
  private final CommitSettingsWatch commitSettings;
  private final WraparoundWatch wraparound;
  private final ChecksumWatch checksums;
  private final CollationWatch collations;
  private final StreamTlsWatch streamTls;
  private final UpstreamAddressWatch upstreamAddress;
  private final StandbyIdentityWatch identity;
  private final Problems problems;
  private final ConfigurationBackup configurationBackup;
  private final RecoveryNote recoveryNote;
  private final ForeignTimelines foreignTimelines;
  private final ArchiveWatch archive;
  private final UnarchivedWalWatch unarchived;
  private final ArchiveAccessWatch archiveAccess;
  private final Backups backups;
  private final ConfigurationWatch configuration;
  private final PgBouncerKeeper pgBouncer;
  private final StallWatch stalls;
  private final AheadWatch ahead;
  private final VolumeWatch disks;
  private final VirtualAddresses addresses;

  public LocalServer(
      ActorContext<?> context,
      PostgresHost host,
      Function<NodeId, WalBytes> walOf,
      NodeInbox inbox,
      Consumer<JobReport> reports,
      Problems problems,
      Consumer<Event> events,
      NodeState node,
      Duration now) {
    this.host = host;
    this.inbox = inbox;
    this.problems = problems;
    guardian = new GuardianKeeper(host, reports, problems, node, now);
    probe =
        context.spawn(
            Probe.create(host, look -> reports.accept(new JobReport.Observed(look))), "probe");
    streamRetry = context.spawn(WalReceiverRetry.create(), "stream-retry");
    arriving =
        new ArrivingWal(host::local, end -> inbox.send(at -> new NodeInput.WalReceived(at, end)));
    current =
        new CurrentOperation(
            context, inbox, it -> reports.accept(new JobReport.OperationEnded(it)));
    operations =
        new Operations(host, inbox, guardian::started, current::mayFollow, walOf, events, problems);
    rehearsals = new RehearsalWatch(host, reports, operations::fenceWith);
    rewindLogin = new RewindLoginWatch(host, problems);
    commitSettings = new CommitSettingsWatch(host, problems, events);
    wraparound = new WraparoundWatch(host, problems);
    checksums = new ChecksumWatch(host, problems);
    collations = new CollationWatch(host, problems);
    streamTls = new StreamTlsWatch(host, problems);
    upstreamAddress = new UpstreamAddressWatch(host, problems);
    identity = new StandbyIdentityWatch(host, problems);
    sync = new SyncKeeper(host, problems, reports, events);
    writes = new WriteAttempts(host, inbox);
    ahead = new AheadWatch(host, inbox, problems);
    stalls = new StallWatch(host, inbox, problems);
    chores = new PrimaryChores(host, inbox, reports, problems, now);
    configurationBackup = new ConfigurationBackup(host, problems);
    recoveryNote = new RecoveryNote(host.dataDir());
    foreignTimelines = new ForeignTimelines(host, problems);
    archive = new ArchiveWatch(host, problems, foreignTimelines);
    unarchived = new UnarchivedWalWatch(host, inbox, problems, foreignTimelines);
    archiveAccess = new ArchiveAccessWatch(host, problems);
    backups = new Backups(host, problems);
    disks = new VolumeWatch(host, problems);
    configuration = new ConfigurationWatch(host, problems);
    pgBouncer = new PgBouncerKeeper(host, inbox, problems);
    addresses =
        new VirtualAddresses(KeeperPipe.directory(), host.agent().virtualIps(), inbox, problems);
  }

  public void close() {
    pgBouncer.close();
    addresses.close();
    backups.close();
    configurationBackup.close();
    unarchived.close();
    archiveAccess.close();
    foreignTimelines.close();
    identity.close();
  }

  public UpgradedDataSwitch upgrade() {
    return new UpgradedDataSwitch(host, inbox);
  }

  public void swap(NodeEffect.SwapData effect) {
    NewData.beginSwap(host, effect, inbox);
  }

  public Backups backups() {
    return backups;
  }

  /** Called after each step of the node machine, before its effects. */
  public void routeClients(NodeState node, Optional<NodeView> view) {
    var settings = EffectiveRouting.of(host.agent(), node.dynamic());
    addresses.configure(settings.virtualIps());
    pgBouncer.configure(settings.pgBouncer());
    pgBouncer.look(node, view.filter(it -> new PrimaryContact(it).isCutOff()).isPresent());
  }

  public void perform(NodeEffect.OnAddress order) {
    addresses.perform(order);
  }

  public GuardianKeeper guardian() {
    return guardian;
  }

  public SyncKeeper sync() {
    return sync;
  }

  public WriteAttempts writes() {
    return writes;
  }

  public PrimaryDuties duties() {
    return new PrimaryDuties(
        addresses.hasAny(),
        addresses.failure(),
        archiveAccess.failure(),
        archiveAccess.keyFingerprint(),
        archiveAccess.pgBackRestVersion(),
        LeaderComparison.missingSoftware(problems),
        host.resources().currentCollations().fault());
  }

  public int archivedTimeline() {
    return foreignTimelines.highest();
  }

  public Optional<String> repositoryCommand() {
    return host.resources().feed().get().map(RepositoryFeed::command);
  }

  public Duration stopTimeout() {
    return host.settings().pgCtlTimeout();
  }

  public void observe(long epoch, NodeState node) {
    probe.tell(new Probe.Look(epoch, node.record(), node.replacement().generation()));
  }

  public void leadershipChanged(NodeState node) {
    operations.heard(node);
  }

  public void renew(GuardianRules.Order order) {
    if (!guardian.obey(order)) {
      inbox.send(NodeInput.Changed::new);
    }
  }

  /** An operation may follow, which a wake-up of the WAL receiver would disturb. */
  public void beforeOperation(NodeState node) {
    streamRetry.tell(WalReceiverRetry.WatchStandby.of(node));
    arriving.await(node.isNamedSuccessor(), node.election().view().successorAwaitsWal());
  }

  public void perform(NodeEffect.OnOperation effect, NodeState node) {
    switch (effect) {
      case NodeEffect.Begin(var decision) ->
          begin(
              node,
              operations.prepare(decision, node, archive.backlog(), archive::lastSegmentFailed));
      case NodeEffect.BeginStop(var mode) -> begin(node, operations.stop(mode, node));
      case NodeEffect.Cancel() -> current.cancel();
      case NodeEffect.MayFollow(var allowed) -> current.answer(allowed);
      case NodeEffect.StopNow(var immediate) ->
          BackgroundTask.start("stop-now", () -> host.stop(immediate));
      case NodeEffect.Adopt(var postmaster, var deadline) ->
          guardian.adopt(ProcessId.of(postmaster), deadline);
      case NodeEffect.CheckStart() ->
          Precheck.ofRestart(
              host, node.dynamic(), it -> inbox.send(now -> new NodeInput.StartChecked(now, it)));
      case NodeEffect.Reconnect(var postmaster, var pid) ->
          BackgroundTask.start(
              "reconnect", () -> WalReceiverWakeUp.reconnect(ProcessId.of(postmaster), pid));
      case NodeEffect.RunCheckpoint(var limit) -> CheckpointBeforeStop.begin(host, limit, inbox);
      case NodeEffect.ListTransactions() ->
          BlockingWork.start(
              "oldest-transactions",
              () -> OldestTransactions.on(host.local()),
              oldest -> inbox.send(now -> new NodeInput.TransactionsListed(now, oldest)),
              _ -> {});
    }
  }

  private void begin(NodeState node, Supplier<OperationResult> work) {
    current.begin(node.work().busy().orElseThrow(), unarchived.before(node, work));
  }

  /** Passes a report to the job that sent it, and returns the node machine's input for it. */
  public NodeInput onReport(JobReport report, Duration now) {
    return switch (report) {
      case JobReport.Observed(var observation) ->
          new NodeInput.Observed(now, observation, guardian.postmasterRuns());
      case JobReport.OperationEnded(var result) -> {
        rehearsals.ended(result, now);
        yield new NodeInput.OperationEnded(now, result, guardian.postmasterRuns());
      }
      case JobReport.SyncWorkEnded(var problem) -> sync.ended(problem, now);
      case JobReport.OfGuardian it -> guardian.onReport(it, now);
      case JobReport.Rehearsed(var result) -> {
        rehearsals.finished(result, now);
        yield new NodeInput.Changed(now);
      }
      case JobReport.OfChores it -> {
        chores.onReport(it, now);
        yield new NodeInput.Changed(now);
      }
    };
  }

  public Optional<RecordChange> fork(NodeEffect.RecordFork fork) {
    return chores.fork(fork.timeline(), fork.planned());
  }

  public Optional<RecordChange> createdSlots(NodeState node, Duration now) {
    return chores.createdSlots(node, now);
  }

  /** Begins the background jobs that are due. Called after each decision. */
  public Upkeep keepUp(NodeState node, Duration now) {
    guardian.decided(node);
    chores.look(node, now);
    rewindLogin.look(node, now);
    commitSettings.look(node, now);
    wraparound.look(node, now);
    checksums.look(node, now);
    collations.look(node, now);
    streamTls.look(node, now);
    upstreamAddress.look(node, now);
    identity.look(node, now);
    stalls.look(node, now);
    ahead.look(node, now);
    operations.turn(node, now);
    var backup = backups.look(node, archive.backlog().isPresent(), now);
    var tests = Objects.requireNonNull(host.resources().restoreTests().get());
    problems.report(
        ConditionCode.RESTORE_TEST_FAILED,
        "restore test",
        node.holdsLease() && node.dynamic().backup().isPresent()
            ? BackupText.failedTest(tests)
            : Optional.empty());
    problems.report("restored copy", host.resources().restoredCopy().get());
    problems.report(
        ConditionCode.PROCEDURE_RUNNING,
        "bootstrap",
        host.resources().bootstrapActivity().get().map("is "::concat));
    configurationBackup.look(node, backup, now);
    foreignTimelines.look(node, now);
    archive.look(node, now);
    archiveAccess.look(node, now);
    configuration.look(node, now);
    addresses.expect(node.servesAsLeader() && !node.followsSource());
    return new Upkeep(
        chores.isReady(),
        operations.copied(),
        Optional.of(rehearsals.look(node, now)),
        archive.backlog(),
        unarchived.look(node, archive.backlog(), now),
        BackupReport.of(backup, tests, recoveryNote.look(node)),
        disks.look(now),
        sync.periodsAlone());
  }
}
