package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.LeftoverCleanup;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.data.OwnDirectories;
import dev.matriarch.postgres.data.OwnFiles;
import dev.matriarch.postgres.data.Volumes;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.file.ArchiveGapFile;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.PromotionFile;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.DisplacedPostmaster;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.wal.ArchivedRanges;
import dev.matriarch.postgres.wal.BacklogStart;
import dev.matriarch.postgres.wal.KeptWalFiles;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.postgres.wal.WalRepair;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The local PostgreSQL, with one blocking method for each lifecycle operation. It makes no
 * decisions.
 *
 * @param source supplies the current settings, which change when the member's file is reloaded;
 *     they must have a {@code postgresql} section
 */
public record PostgresHost(Supplier<AgentSettings> source, HostResources resources) {
  /**
   * Practically unlimited: local work may take long, and a timeout would not help with a hung disk.
   */
  public static final Duration LOCAL_WORK = Duration.ofDays(7);

  private static final Logger LOG = LoggerFactory.getLogger(PostgresHost.class);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration IMMEDIATE_STOP_TIMEOUT = Duration.ofMillis(500);

  /** All settings in force. */
  public AgentSettings agent() {
    return source.get();
  }

  /** The {@code postgresql} section of the settings. */
  public PostgresSettings settings() {
    return agent().postgresql().orElseThrow();
  }

  /** The superuser's connection parameters for the local server. */
  public PgConnection local() {
    return PgConnection.local(settings());
  }

  ServerFiles files() {
    var agent = agent(); // read once, because a reload may replace it
    var settings = agent.postgresql().orElseThrow();
    return new ServerFiles(
        agent, settings, parameters(agent), new AccessRules(agent, settings, resources.members()));
  }

  ServerParameters parameters() {
    return parameters(agent());
  }

  private ServerParameters parameters(AgentSettings agent) {
    return new ServerParameters(
        agent,
        agent.postgresql().orElseThrow(),
        resources.syncSetting(),
        resources.feed().get(),
        unarchivedWal(),
        resources.revision().get(),
        resources.isStandbyLeader().get() ? SettingsRole.STANDBY_LEADER : SettingsRole.REPLICA);
  }

  /** This host with the settings of one role, for a trial. */
  public PostgresHost with(RoleSettings role) {
    return new PostgresHost(() -> agent().withPostgresql(Optional.of(role.local())), resources);
  }

  public Path dataDir() {
    return settings().dataDir();
  }

  public Path agentDir() {
    return agent().cluster().dataDir();
  }

  /** Cleans up after a previous agent that was killed. */
  public Outcome cleanUp() {
    if (resources.mark().isOf(RebuildMark.Work.FOUNDING)) {
      stop(true); // the recovery of a custom bootstrap must not outlive its agent
    }
    var removed =
        new LeftoverCleanup(agentDir(), resources.guardian().controlDir(), settings()).remove();
    try {
      new MoveAside(dataDir()).undoInterrupted();
      if (resources.mark().isOf(RebuildMark.Work.REWIND) && Files.exists(dataDir())) {
        new OwnFiles(dataDir()).putBack();
      }
      keptWal().deleteUnlessNeeded(resources.mark());
      if (Files.exists(dataDir().resolve("PG_VERSION"))) {
        ConfLocation.of(settings()).find();
      }
    } catch (IOException e) {
      return new Outcome.Failed("could not repair the files in %s: %s".formatted(dataDir(), e));
    }
    return removed;
  }

  public IncarnationFile incarnationFile() {
    return new IncarnationFile(dataDir(), agent().name());
  }

  public OwnDirectories ownDirectories() {
    return new OwnDirectories(dataDir(), resources().guardian().controlDir());
  }

  public GenerationFile generationFile() {
    return new GenerationFile(dataDir());
  }

  public ArchiveGapFile archiveGap() {
    return new ArchiveGapFile(resources.guardian().controlDir());
  }

  public UnarchivedWal unarchivedWal() {
    return new UnarchivedWal(dataDir(), agentDir(), resources.guardian().controlDir());
  }

  public KeptWalFiles keptWal() {
    return new KeptWalFiles(dataDir(), resources.guardian().controlDir());
  }

  public ArchivedRanges archivedRanges(WalOrigin origin) {
    return new ArchivedRanges(resources.guardian().controlDir(), origin);
  }

  public BacklogStart backlogStart() {
    return new BacklogStart(dataDir(), resources.guardian().controlDir());
  }

  public Volumes volumes() {
    return new Volumes(dataDir(), resources.guardian().controlDir());
  }

  public WalLocation walLocation() {
    return new WalLocation(dataDir(), settings().walDir(), resources.guardian().controlDir());
  }

  /** Why new data would be on the wrong disk, or would share its WAL directory. */
  public Optional<String> directoryObstacle() {
    return volumes().obstacleToClone().or(walLocation()::obstacle);
  }

  public PromotionFile promotionFile() {
    return new PromotionFile(dataDir(), agent().name());
  }

  /** See {@link ClusterBootstrap#initialise}. */
  public Outcome initialise(
      DynamicSettings dynamic, LongSupplier deadline, Consumer<Guardian> watching) {
    return new ClusterBootstrap(this).initialise(dynamic, deadline, watching);
  }

  /** See {@link ClusterBootstrap#restore}. */
  public Outcome restore(DynamicSettings dynamic) {
    return new ClusterBootstrap(this).restore(dynamic);
  }

  /** See {@link ClusterBootstrap#createRoles}. */
  public Outcome createRoles() {
    return new ClusterBootstrap(this).createRoles();
  }

  /**
   * Restarts the former primary on its timeline.
   *
   * @param names the synchronous standbys, which apply from the first commit
   */
  public Outcome startPrimary(
      DynamicSettings dynamic,
      StandbyNames names,
      LongSupplier deadline,
      Consumer<Guardian> watching) {
    return withTools(tools -> {
      var primary = new PgConf.ServerRole.Primary();
      if (names.count() > 0 || resources.syncSetting().isManaged()) {
        var set = resources.syncSetting().beforeStart(names);
        if (set instanceof Outcome.Failed) {
          return set;
        }
      }
      return start(tools, dynamic, primary, false, deadline, watching);
    });
  }

  /** See {@link PgStart#rehearse}. */
  public Outcome rehearseStart(DynamicSettings dynamic) {
    return withTools(tools -> {
      starting(tools, dynamic, new PgConf.ServerRole.Primary()).rehearse();
      return new Outcome.Done("rehearsed");
    });
  }

  public Outcome startStandby(
      DynamicSettings dynamic, Optional<Upstream> upstream, Consumer<Guardian> watching) {
    return withTools(tools ->
        standby(
            tools,
            dynamic,
            upstream,
            new UpstreamConnection(this).applicationName(dynamic),
            watching));
  }

  /** Starts as standby that streams under {@code applicationName}. */
  public Outcome standby(
      Tools tools,
      DynamicSettings dynamic,
      Optional<Upstream> upstream,
      String applicationName,
      Consumer<Guardian> watching) {
    if (repairWal(upstream) instanceof Outcome.Failed failed) {
      return failed;
    }
    var role = new UpstreamConnection(this).role(tools, dynamic, upstream, applicationName);
    return start(tools, dynamic, role, false, () -> 0, watching);
  }

  /** Starts as a standby that replays the WAL archive, and streams from no server. */
  public Outcome standbyOfArchive(
      Tools tools, DynamicSettings dynamic, RestoreLimit limit, Consumer<Guardian> watching) {
    var role = new PgConf.ServerRole.StandbyOf(Optional.empty(), Optional.empty(), limit);
    return repairWal(Optional.empty()) instanceof Outcome.Failed failed
        ? failed
        : start(tools, dynamic, role, false, () -> 0, watching);
  }

  private Outcome repairWal(Optional<Upstream> upstream) {
    if (resources.numbers().clear() instanceof Outcome.Failed failed) {
      return failed;
    }
    var repair = new WalRepair(dataDir());
    return upstream
        .filter(Upstream::streams)
        .map(it -> repair.beforeStreaming(it.record()))
        .orElseGet(repair::beforeStart);
  }

  Outcome start(
      Tools tools,
      DynamicSettings dynamic,
      PgConf.ServerRole role,
      boolean isNew,
      LongSupplier deadline,
      Consumer<Guardian> watching) {
    var running = RunningPostmaster.beforeStart(dataDir());
    if (running.isPresent()) {
      return new Outcome.Failed(running.get());
    }
    var written = files().write(tools, dynamic, role, isNew);
    if (written instanceof Outcome.Failed) {
      return written;
    }
    logPaths(tools);
    return starting(tools, dynamic, role)
        .orFallback(
            it -> launch(it, role, deadline, watching),
            it ->
                it instanceof Outcome.Failed(var reason) ? Optional.of(reason) : Optional.empty());
  }

  private Outcome launch(
      PgStart start, PgConf.ServerRole role, LongSupplier deadline, Consumer<Guardian> watching) {
    if (Thread.currentThread().isInterrupted()) {
      // The trial of the commit guard was cut short, so the server would run without it.
      return new Outcome.Failed("canceled before PostgreSQL was started");
    }
    var started =
        role instanceof PgConf.ServerRole.Primary
            ? start.asPrimary(deadline.getAsLong())
            : start.asStandby();
    return switch (started) {
      case Guardian.Start.NotStarted(var reason) -> new Outcome.Failed(reason);
      case Guardian.Start.Watching(var guardian) -> {
        watching.accept(guardian);
        yield switch (start.awaitReady(guardian, settings().pgCtlTimeout())) {
          case PgStart.Readiness.Accepting() ->
              new Outcome.Done("PostgreSQL is accepting connections");
          case PgStart.Readiness.NotYet(var reason) -> new Outcome.Done("started; " + reason);
          case PgStart.Readiness.Ended(var reason) -> new Outcome.Failed(reason);
        };
      }
    };
  }

  /** After a major upgrade the member's file may still name the paths of the old version. */
  public void logPaths(Tools tools) {
    var binDir = tools.binaries().directory();
    var configDir = ConfLocation.of(settings()).directory();
    if (!settings().binDir().orElse(binDir).equals(binDir)
        || !settings().configDir().equals(configDir)) {
      LOG.info(
          "the configured paths are for another version; PostgreSQL {} uses bin_dir {} and"
              + " config_dir {}",
          tools.binaries().version().major(),
          binDir,
          configDir);
    }
  }

  private PgStart starting(Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    files().createDirectories(tools, dynamic);
    var wanted = parameters().onCommandLine(tools, dynamic, role);
    var fallback = new StartFallback(this);
    return starting(
        tools,
        fallback.first(tools, wanted, role),
        () -> fallback.commandLine(wanted, role).map(it -> starting(tools, it, Optional::empty)));
  }

  private PgStart starting(
      Tools tools, SortedMap<String, String> parameters, Supplier<Optional<PgStart>> fallback) {
    var libraries =
        switch (new CommitGuard(this).trial(tools, parameters)) {
          case CommitGuard.Trial.Passed(var list) -> Optional.of(list);
          case CommitGuard.Trial.Failed _ -> Optional.<String>empty(); // its review reports this
        };
    return new PgStart(
        resources.guardian(),
        tools.binaries(),
        tools.user(),
        parameters,
        libraries,
        () -> new StandbyIdentity(this).environment(tools),
        fallback);
  }

  public Optional<DisplacedPostmaster> displaced() {
    return DisplacedPostmaster.find(resources.guardian());
  }

  public Outcome stop(boolean immediate) {
    var displaced = displaced();
    if (displaced.isPresent()) {
      return displaced.get().stop(IMMEDIATE_STOP_TIMEOUT);
    }
    return immediate
        ? new PgStop(dataDir(), PgStop.Mode.IMMEDIATE, IMMEDIATE_STOP_TIMEOUT).run()
        : stopFast(List.of(), PgStop.DRAIN);
  }

  /**
   * See {@link PgStop#run(List, Duration)}. After {@code pg_ctl_timeout} the shutdown becomes
   * immediate.
   */
  public Outcome stopFast(List<ReplicationSlot> slots, Duration drain) {
    var fast = new PgStop(dataDir(), PgStop.Mode.FAST, settings().pgCtlTimeout()).run(slots, drain);
    return switch (fast) {
      case Outcome.Done done -> done;
      case Outcome.Failed cancelled when Thread.currentThread().isInterrupted() -> cancelled;
      case Outcome.Failed _ ->
          new PgStop(dataDir(), PgStop.Mode.IMMEDIATE, IMMEDIATE_STOP_TIMEOUT).run();
    };
  }

  /**
   * Points the running standby to another upstream.
   *
   * @param begins the upstream is just starting a new timeline; see {@link PgConf#WAL_INIT_ZERO}
   */
  public Outcome follow(DynamicSettings dynamic, Upstream upstream, boolean begins) {
    return follow(dynamic, upstream, new UpstreamConnection(this).applicationName(dynamic), begins);
  }

  public Outcome followUnconfirming(DynamicSettings dynamic, Upstream upstream) {
    return follow(dynamic, upstream, IncarnationName.unconfirming(agent().name()), false);
  }

  private Outcome follow(DynamicSettings dynamic, Upstream upstream, String name, boolean begins) {
    return withTools(tools -> {
      var role = new UpstreamConnection(this).role(tools, dynamic, Optional.of(upstream), name);
      var written =
          begins
              ? files().writeToBegin(tools, dynamic, role)
              : files().write(tools, dynamic, role, false);
      return written instanceof Outcome.Failed ? written : new PgReload(dataDir()).run();
    });
  }

  /**
   * Applies the settings to the running server.
   *
   * @param limit restricts a standby's {@code restore_command}
   */
  public Outcome configure(DynamicSettings dynamic, RestoreLimit limit) {
    return withTools(tools -> {
      new StandbyIdentity(this).beforeReload(tools);
      return files().configure(tools, dynamic, limit);
    });
  }

  /** See {@link ServerFiles#preparePromotion}. It does nothing without settings by role. */
  public Outcome preparePromotion(DynamicSettings dynamic) {
    return RoleSettings.vary(dynamic, settings())
        ? withTools(tools -> files().preparePromotion(tools, dynamic))
        : new Outcome.Done("no setting depends on the role");
  }

  public StandbyFence.Target fencePlace(Tools tools) {
    return new StandbyFence.Target(
        dataDir(),
        new PgConf(ConfLocation.of(settings()), tools.binaries().version()),
        resources.numbers(),
        resources.mark(),
        this::local,
        () -> PgConnection.localReplication(settings()));
  }

  /** Writes the configuration of a standby without any source of WAL. */
  public Outcome configureFenced(DynamicSettings dynamic) {
    return withTools(tools -> files().write(tools, dynamic, new PgConf.ServerRole.Fenced(), false));
  }

  /** See {@link ServerFiles#openArchive}. */
  public boolean openArchive(Tools tools, DynamicSettings dynamic) {
    return files().openArchive(tools, dynamic);
  }

  public PgStart fencedStart(Tools tools, DynamicSettings dynamic) {
    return starting(tools, dynamic, new PgConf.ServerRole.Fenced());
  }

  /** Whether the primary has higher limits, such as {@code max_connections}, than this standby. */
  public boolean needsHigherLimits() {
    if (!(control() instanceof ControlData.Reading.Read(var control))) {
      return false;
    }
    try (var connection = local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT);
        var statement = connection.prepareStatement("SELECT current_setting(?)::int")) {
      for (var limit : control.limits().entrySet()) {
        statement.setString(1, limit.getKey());
        try (var row = statement.executeQuery()) {
          if (row.next() && row.getInt(1) < limit.getValue()) {
            return true;
          }
        }
      }
      return false;
    } catch (SQLException e) {
      return false;
    }
  }

  /** Reads the control file. A running standby may be ahead of it. */
  public ControlData.Reading control() {
    return switch (resources.tools().find()) {
      case PostgresInstallation.Search.Found(var tools) ->
          ControlData.read(tools.binaries(), tools.user(), dataDir());
      case PostgresInstallation.Search.Missing(var reason) ->
          new ControlData.Reading.Unreadable(reason);
    };
  }

  /** A standby accepts connections once it is consistent. */
  public boolean isConsistent() {
    try (var connection = local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT)) {
      return connection.isValid(1);
    } catch (SQLException e) {
      return false;
    }
  }

  /** Work that needs PostgreSQL's binaries. */
  public interface Work {
    Outcome with(Tools tools);
  }

  /** Runs {@code work}, or fails if the binaries or PostgreSQL's user are missing. */
  public Outcome withTools(Work work) {
    return with(resources.tools().find(), work);
  }

  /**
   * As {@link #withTools}, for work that replaces the data directory by the cluster's data.
   *
   * @param ofSource see {@link PostgresInstallation#findForClone}
   */
  public Outcome withToolsForClone(Supplier<Optional<Integer>> ofSource, Work work) {
    return directoryObstacle()
        .<Outcome>map(Outcome.Failed::new)
        .orElseGet(() -> with(resources.tools().findForClone(ofSource), work));
  }

  private static Outcome with(PostgresInstallation.Search search, Work work) {
    return switch (search) {
      case PostgresInstallation.Search.Found(var tools) -> work.with(tools);
      case PostgresInstallation.Search.Missing(var reason) -> new Outcome.Failed(reason);
    };
  }
}
