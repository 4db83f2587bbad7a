package dev.matriarch.app.setup.handback;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.app.setup.host.PostgresShell;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.PlainConf;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.ArchiveRetention;
import dev.matriarch.protocol.slot.SlotNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** Plans how a member's stopped PostgreSQL becomes a server of the {@link DistributionService}. */
final class ReturnedServer {
  /** Arguments: the file. */
  private static final String STAGE =
      "set -e; umask 077; base64 -d >\"$1.new\"; sync \"$1.new\"; mv -fT \"$1.new\" \"$1\"";

  /** Arguments: the program, the data directory, and the staged file. */
  private static final String CHECK = "\"$1\" -C port -D \"$2\" -c config_file=\"$3\"";

  /**
   * Arguments: the staged file, the agent's directory of configuration files, and the service's. A
   * file that is replaced or no longer read is kept with a suffix. The operator's files stay where
   * they are, because they may name others by relative paths.
   */
  private static final String INSTALL =
      """
      set -e; umask 022; mkdir -p "$3"
      if [ -e "$1" ]; then
        for name in pg_hba.conf pg_ident.conf; do
          [ ! -e "$2/$name" ] || [ "$2/$name" -ef "$3/$name" ] ||
            ln -sT --backup=numbered "$2/$name" "$3/$name"
        done
        main=$3/postgresql.conf
        install -m 644 "$1" "$main.new"; sync "$main.new"
        mv -T --backup=numbered "$main.new" "$main"
        sync "$3"; rm "$1"
      fi
      old=$2/postgresql.conf
      [ "$2" = "$3" ] || [ ! -e "$old" ] || mv -T --backup=numbered "$old" "$old.handed-back"
      """;

  private final HostPlan plan;
  private final AgentSettings settings;
  private final PostgresSettings postgres;
  private final ConfLocation place;
  private final Path dataDir;
  private final DistributionService service;
  private final boolean isStandby;

  /** The new {@code postgresql.conf}, until the agent can no longer start. */
  private final Path staged;

  ReturnedServer(HostPlan plan, AgentSettings settings) {
    this.plan = plan;
    this.settings = settings;
    postgres = settings.postgresql().orElseThrow();
    dataDir = postgres.dataDir();
    place = ConfLocation.of(postgres);
    staged = dataDir.resolve("postgresql.conf.plain");
    isStandby = Files.exists(dataDir.resolve("standby.signal"));
    int major =
        PgVersion.majorOf(dataDir)
            .orElseThrow(() ->
                new CliFailure(
                    "%s has no data. Check that its volume is mounted.".formatted(dataDir)));
    service = DistributionService.of(plan, place, major, settings.scope(), postgres.port());
    var ownPid = RunningPostmaster.find(dataDir).map(it -> "" + it.process().pid());
    for (var unit : List.of(service.unit(), service.atBoot())) {
      var shown = HostPlan.ask("systemctl", "show", "--property=LoadState,MainPID", unit);
      DistributionService.requireFree(unit, shown.orElse(""), ownPid);
    }
    if (ownPid.isEmpty()) {
      service.requireFreePort(postgres.listenAddresses(), postgres.port());
    }
    plan.announce(
        "%s runs the data in %s as %s on port %d, also at boot."
            .formatted(service.unit(), dataDir, role(), postgres.port()));
  }

  private String role() {
    return isStandby ? "a standby" : "the primary";
  }

  /**
   * Adds the steps that need the agent's knowledge. They do not keep the cluster from starting.
   *
   * @param isMarked whether an earlier hand-back does
   */
  void prepare(ClusterReport cluster, DynamicSettings dynamic, boolean isMarked) {
    var name = settings.name();
    var leader = cluster.stoppedLeader().orElseThrow();
    if (RunningPostmaster.find(dataDir).isPresent()) {
      throw new CliFailure(
          "PostgreSQL is still running. "
              + (isMarked ? "Stop it with `pg_ctl stop`." : "Run `matriarch stop-cluster` first."));
    }
    var isLeader = leader.equals(name.value());
    var mustBePrimary = isLeader && dynamic.standbyCluster().isEmpty();
    // The source must not count a standby leader as its own member of the same name.
    var source = dynamic.standbyCluster().filter(it -> isLeader && !it.hosts().isEmpty());
    var applicationName = source.map(it -> it.nameOf(name, settings.scope())).orElse(name.value());
    if (isStandby == mustBePrimary
        || (!isLeader && !hasSource(cluster, leader))
        || (source.isPresent()
            && !PlainConf.connectsAs(PrivateFiles.read(place.main()), applicationName))) {
      throw new CliFailure(
          "the last leader is %s, and %s was not %s when it stopped. %s"
              .formatted(
                  leader,
                  name,
                  mustBePrimary ? "the primary" : "replicating",
                  isMarked
                      ? "Run `systemctl disable --now matriarch`, and rebuild this server with"
                          + " pg_basebackup."
                      : "Run `matriarch start-cluster`, and stop the cluster when all members are"
                          + " replicating."));
    }
    var restoreCommand =
        EffectiveParameters.of(dynamic, postgres, settings.scope()).get(PgConf.RESTORE_COMMAND);
    try {
      var text =
          new PlainConf(place, applicationName, Optional.ofNullable(restoreCommand))
              .read(service.parameters());
      var encoded = Base64.getEncoder().encodeToString(text);
      plan.add(() -> PostgresShell.run("write " + staged, STAGE, encoded, List.of("" + staged)));
    } catch (IOException e) {
      throw new CliFailure("could not read the configuration: " + FileFailure.withFile(e));
    }
    var check = List.of(program(), "" + dataDir, "" + staged);
    plan.add(() -> PostgresShell.run("load the new configuration", CHECK, "", check));
    service.check(plan, staged);
    plan.announce(
        "Its postgresql.conf is in %s. The other configuration files stay in %s."
            .formatted(service.directory(), place.directory()));
    plan.announce("Commits no longer wait for a standby.");
    plan.announce(
        "Archiving and PgBouncer continue if they are set up. Keep /etc/matriarch and %s."
            .formatted(settings.cluster().dataDir()));
    planSlots(cluster, dynamic, isLeader);
  }

  private String program() {
    return switch (PgBinaries.find(postgres.binDir(), PgVersion.majorOf(dataDir))) {
      case PgBinaries.Search.Found(var binaries) -> binaries.program("postgres");
      case PgBinaries.Search.Missing(var reason) -> throw new CliFailure(reason);
    };
  }

  /** A standby that was fenced, or missed a failover, would never receive WAL again. */
  private boolean hasSource(ClusterReport cluster, String leader) {
    var tags = new Tags(cluster.member(settings.name().value()).orElseThrow().tags());
    if (tags.noStream()) {
      return true;
    }
    var source = PlainConf.source(PrivateFiles.read(place.main()));
    var expected =
        cluster
            .member(leader)
            .flatMap(ClusterReport.Member::postgres)
            .filter(_ -> tags.replicateFrom().isEmpty());
    if (source.isPresent() && expected.isEmpty()) {
      plan.announce(
          "It replicates from %s. Check that this is right, because it could not be verified."
              .formatted(source.get().format()));
    }
    return source.isPresent() && (expected.isEmpty() || expected.equals(source));
  }

  /** The slots that only the agent advances would fill the disk. */
  private void planSlots(ClusterReport cluster, DynamicSettings dynamic, boolean isLeader) {
    var dropped = new TreeSet<>(List.of(ArchiveRetention.SLOT));
    var kept = new TreeSet<String>();
    if (!isLeader) {
      dropped.addAll(dynamic.slots().physical());
      dropped.addAll(dynamic.slots().logical().keySet());
      // Only the agent's list has the copies of unlisted logical slots.
      var control = AgentDirectory.control(settings.cluster().dataDir());
      dropped.addAll(new MemberSlotsFile(control).names());
    }
    for (var member : cluster.members()) {
      var source = member.source().or(cluster::stoppedLeader).orElseThrow();
      (source.equals(settings.name().value()) ? kept : dropped)
          .add(SlotNames.of(new NodeId(member.name())));
    }
    var slots = dataDir.resolve("pg_replslot");
    var existing = DirectoryEntries.names(slots).toList();
    dropped.retainAll(existing);
    dropped.removeAll(kept);
    kept.retainAll(existing);
    if (!dropped.isEmpty()) {
      plan.announce(
          "The agent's replication slots are dropped: %s.".formatted(String.join(", ", dropped)));
    }
    // PostgreSQL drops a slot in the same way, and removes a leftover .tmp at startup.
    var drop = "mv -T \"$1\" \"$1.tmp\" && rm -r \"$1.tmp\"";
    dropped.forEach(it -> plan.run(HostPlan.asPostgres("sh", "-c", drop, "sh", slots + "/" + it)));
    if (!kept.isEmpty()) {
      plan.announce(
          "The slots of its standbys are kept: %s. Drop any that stays unused, or its WAL fills the disk."
              .formatted(String.join(", ", kept)));
    }
  }

  /** Adds the steps that follow the end of the agent. They can be repeated. */
  void start() {
    var paths = List.of("" + staged, "" + place.directory(), "" + service.directory());
    plan.add(() -> PostgresShell.run("write to " + service.directory(), INSTALL, "", paths));
    service.register(plan);
    // An adoption has told the unit to neither start nor stop its server.
    DirectoryEntries.names(plan.etc("systemd/system"))
        .filter(it -> it.matches("postgresql.*\\.service\\.d"))
        .map(it -> plan.etc("systemd/system/%s/matriarch.conf".formatted(it)))
        .forEach(it -> plan.run("rm", "-f", it.toString()));
    plan.run("systemctl", "daemon-reload");
    plan.run("systemctl", "enable", service.atBoot());
    plan.run("sync");
    if (RunningPostmaster.find(dataDir).isEmpty()) {
      // The unit of an adopted server may still count as active.
      plan.run("systemctl", "restart", service.unit());
    }
  }

  /**
   * Checks the result, and describes it.
   *
   * @throws CliFailure unless the service runs this data
   */
  String verify() {
    var pid = RunningPostmaster.find(dataDir).map(it -> "" + it.process().pid());
    var main = HostPlan.ask("systemctl", "show", "--value", "--property=MainPID", service.unit());
    if (pid.isEmpty() || !pid.equals(main)) {
      throw new CliFailure(
          "%1$s does not run the server in %2$s. See `journalctl -u %1$s`."
              .formatted(service.unit(), dataDir));
    }
    return "%s runs PostgreSQL as %s. Failover and scheduled backups have ended.%s"
        .formatted(
            service.unit(),
            role(),
            isStandby
                ? " Replication was not checked: see pg_stat_replication on the primary."
                : "");
  }
}
