package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DetectionSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.CrossSite;
import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.MarkReader;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mutation.MutantRules;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Layout;
import dev.matriarch.simulator.stage.Setup;
import dev.matriarch.simulator.stage.Stage;
import dev.matriarch.simulator.stage.Surroundings;
import dev.matriarch.simulator.text.StateText;
import dev.matriarch.simulator.world.CandidateDrill;
import dev.matriarch.simulator.world.Cascades;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.ModeDrill;
import dev.matriarch.simulator.world.SourceCluster;
import dev.matriarch.simulator.world.StandbyDrill;
import dev.matriarch.simulator.world.World;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** A cluster with the built-in election. */
public final class ElectionWorld extends World<ElectionHost> {
  private static final long HOSTILE_US = 40_000_000;

  public final Replacements replacements = new Replacements(this);
  public final Remedies remedies = new Remedies(this);
  public final MemberChanges memberChanges = new MemberChanges(this);
  final Upgrades upgrades = new Upgrades(this);
  final Restores restores = new Restores(this);
  final Setup setup;
  final Surroundings surroundings;
  final Layout layout;
  final Cascades cascades;
  final Sites sites;
  final SyncConfig syncConfig;
  final Network network = new Network(this);
  final Referee referee = new Referee(this);
  final LossTolerance tolerance = new LossTolerance(this);
  final Commits commits = new Commits(this);
  final LossLedger ledger = new LossLedger(this);
  final Faults faults;
  final TargetedFaults targetedFaults;
  private final WalFaults walFaults = new WalFaults(this);
  final Pauses pauses = new Pauses(this);

  /** The synchronous set that a scenario asks for; empty: it is drawn at random. */
  Optional<WantedSet> wanted = Optional.empty();

  /** Whether the next change of the configuration contains {@code standby_cluster}. */
  boolean isStandby;

  /** Whether an interrupted rewind destroys even data that the cluster cannot spare. */
  boolean rewindsDestroyData;

  /** A set with this many copies on any incarnations of these nodes; 0 for asynchronous mode. */
  record WantedSet(int copies, Set<NodeId> nodes) {}

  private final SortedSet<NodeId> members;
  private final MarkReader markReader = new MarkReader(marks);
  private Optional<Narration> narration = Optional.empty();

  public ElectionWorld(Stage stage, Mutation mutation, Optional<Consumer<String>> listener) {
    super(stage.dice(), stage.conditions(), mutation, listener);
    setup = stage.setup();
    surroundings = stage.surroundings();
    layout = stage.layout();
    cascades = new Cascades(this, layout);
    sites = new Sites(this, layout);
    syncConfig = new SyncConfig(this, surroundings.policy());
    members = new TreeSet<>(stage.members());
    members.forEach(id -> add(new ElectionHost(this, id, Optional.of(id).equals(stage.witness()))));
    sites.assign();
    faults = new Faults(this);
    targetedFaults = new TargetedFaults(this, faults);
  }

  @Override
  public void run() {
    if (setup.isOnlyDisturbed()) {
      new Disturbances(this).run();
      if (mutation == Mutation.NONE) {
        new SlowHosts(this).run();
      }
      return;
    }
    faults.begin();
    syncConfig.begin();
    new ManualPromotions(this).begin();
    new LastResorts(this).begin();
    pauses.begin();
    new MajorityLoss(this).begin();
    cascades.begin();
    sites.begin();
    walFaults.begin();
    time.runUntil(HOSTILE_US, referee::check);
    if (arbitrary.areProposed()) {
      commits.requireCopy();
    }
    if (!mutation.isNoticedBy(RunReport.Kind.NOT_WELL) && !drills()) {
      return; // a disabled rule shows during the faults
    }
    injectsFaults = false;
    cascades.end();
    walFaults.end();
    faults.end();
    memberChanges.end();

    restores.awaited(new Recovery(this));
    replacements.awaited(new Recovery(this));
    new Recovery(this).await();
    upgrades.awaited(new Recovery(this));
    if (drills()) {
      new Recovery(this).awaitHealthy("the last checks");
      new StandbyDrill(this, new DrilledCluster(this)).run();
      new Recovery(this).await();
    } else {
      upgrades.drill(new Recovery(this));
    }
    walFaults.drill(new Recovery(this));
    new SnapshotDrill(this).run();
    new RewindDrill(this).run();
  }

  @Override
  public void drillCandidates() {
    new CandidateDrill(this, new DrilledCluster(this)).run();
  }

  @Override
  public void handBack() {
    pauses.areWanted = true;
    new ModeDrill(this, new DrilledCluster(this)).handBack();
  }

  /** A randomly chosen synchronous set may never have enough members for a demotion. */
  private boolean drills() {
    return layout.standbyDrill() && (!setup.synchronous() || syncConfig.policy().isPresent());
  }

  SortedSet<NodeId> members() {
    return members;
  }

  @Override
  public Map<String, Object> bootstrapConfig() {
    return config(0, false, syncConfig.first());
  }

  /** {@code number} identifies a change, so that the referee can find it again. */
  private Map<String, Object> config(long number, boolean pause, SyncPolicy policy) {
    var config = new TreeMap<String, Object>(Map.of("n", number, "pause", pause, "policy", policy));
    if (isStandby) {
      config.put(StandbyCluster.KEY, SourceCluster.SECTION);
    }
    return config;
  }

  /** A change of the settings that neither begins nor ends a pause. */
  RecordChange.Configure change(ElectionHost by, long ttlMs) {
    return change(pauses.isKnownTo(by), ttlMs);
  }

  RecordChange.Configure change(boolean pause, long ttlMs) {
    return new RecordChange.Configure(config(nextId(), pause, syncConfig.configured()), ttlMs);
  }

  @Override
  protected DynamicSettings settings(Map<String, Object> config) {
    var timing = setup.timing();
    var policy =
        config.get("policy") instanceof SyncPolicy configured ? configured : syncConfig.first();
    if (mutation == Mutation.DEMOTED_WITHOUT_WAITING && StandbyCluster.isIn(config)) {
      policy = SyncPolicy.ASYNCHRONOUS;
    }
    return conditions.settings(
        Duration.ofMillis(setup.ttlMs()),
        new DetectionSettings(
            timing.heartbeat(),
            timing.suspicion(),
            Optional.of(timing.raceBackoff()),
            timing.fenceTimeout()),
        mutation == Mutation.MAXIMUM_LAG_IGNORED ? Long.MAX_VALUE - 1 : setup.lagMaxBytes(),
        mutation == Mutation.SECOND_SITE_OPTIONAL
            ? policy.with(Placement.of(CrossSite.PREFER_REMOTE))
            : sites.placed(policy),
        config);
  }

  MutantRules rulesOf(NodeId id, SortedSet<NodeId> known) {
    var t = setup.timing();
    var timing =
        new ElectionTiming(
            t.heartbeat(),
            t.suspicion(),
            mutation == Mutation.EVIDENCE_IGNORED ? Duration.ZERO : t.raceBackoff(),
            t.rankStep(),
            t.roundTimeout(),
            mutation == Mutation.LEASE_CUT_SHORT
                ? ElectionTiming.FAST.fenceTimeout()
                : t.fenceTimeout(),
            mutation == Mutation.DRIFT_NOT_SUBTRACTED ? 0 : t.drift());
    return new MutantRules(
        new ElectionMachine(
            id, known, timing, new BootstrapConfig(setup.ttlMs(), bootstrapConfig())),
        mutation);
  }

  @Override
  public boolean linked(NodeId from, NodeId to) {
    return network.linked(from, to);
  }

  @Override
  protected void written(Host primary) {
    replacements.written(host(primary.id));
    upgrades.written(primary.postgres);
    restores.written(primary.postgres);
    ledger.written(primary.postgres.wal.orElseThrow());
    commits.acknowledged(host(primary.id));
  }

  @Override
  protected void aboutToPromote(Host standby) {
    walFaults.aboutToPromote(host(standby.id));
  }

  @Override
  protected void promoted(Host primary, Wal before) {
    var timeline = primary.postgres.timeline();
    ledger.promoted(host(primary.id), timeline, before);
    ledger.written(primary.postgres.wal.orElseThrow());
    referee.promoted(host(primary.id), timeline);
  }

  @Override
  protected boolean wasChosen(RecordChange.Replace change) {
    return referee.firstChosen(change).isPresent();
  }

  @Override
  protected boolean canSpareData(Host host) {
    return rewindsDestroyData || tolerance.canSpareData(host(host.id));
  }

  @Override
  protected void settingChanges(Host primary) {
    targetedFaults.settingChanges(host(primary.id));
  }

  /** Sends a description of each significant event to {@code line} from now on. */
  public Narration narrate(Consumer<String> line) {
    var told = new Narration(this, line);
    narration = Optional.of(told);
    trace.onNote(told::noted);
    time.afterEach(told::printChanges);
    return told;
  }

  void observed(ElectionHost host, ElectionState before, ElectionInput input, ElectionStep step) {
    var after = step.state();
    trace.step(
        host.id,
        () -> input + " => " + StateText.of(after) + (step.save().isPresent() ? " saved" : ""));
    marks.moved(before.role(), after.role());
    markReader.read(host.id, before, input, step);
    referee.observed(host, before, input, step);
    targetedFaults.observed(host, before, step);
    narration.ifPresent(it -> it.stepped(host, before, input, step));
  }

  @Override
  protected void commitsGivenUp() {
    commits.forget();
  }
}
