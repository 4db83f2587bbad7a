package dev.matriarch.app.setup.install;

import static dev.matriarch.app.setup.folder.MemberFolder.CONFIGURATION;
import static dev.matriarch.app.setup.folder.MemberFolder.TLS_FILES;
import static dev.matriarch.app.setup.install.Installation.AGENT_UNIT;
import static dev.matriarch.app.setup.install.Installation.ETC;
import static dev.matriarch.app.setup.install.Installation.isActive;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.adoption.AdoptableServer;
import dev.matriarch.app.setup.adoption.AdoptionFile;
import dev.matriarch.app.setup.adoption.ServerHandover;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.NewPgBouncer;
import dev.matriarch.app.setup.folder.BackupKeyFile;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.folder.S3Keys;
import dev.matriarch.app.setup.host.AgentState;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.YamlText;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Plans and performs the installation of a member, and the setup of its host. */
public final class MemberInstall {
  private final Installation installation;
  private final MemberFolder target;
  private final HostPlan plan;
  private final boolean start;
  private final S3Keys keys;
  private final BackupKeyFile backupKey;
  private final BiFunction<AgentSettings, MemberFolder, ClusterFacts> facts;
  private Optional<ClusterFacts> known = Optional.empty();

  MemberInstall(
      Installation installation,
      boolean start,
      S3Keys keys,
      BackupKeyFile backupKey,
      BiFunction<AgentSettings, MemberFolder, ClusterFacts> facts) {
    this.installation = installation;
    this.target = installation.target();
    this.plan = installation.plan();
    this.start = start;
    this.keys = keys;
    this.backupKey = backupKey;
    this.facts = facts;
  }

  /**
   * Why the folder of a new cluster could not be installed on this host now. This changes nothing,
   * and asks no agent.
   */
  public static Optional<String> refusal(MemberFolder source) {
    var installation =
        new Installation(
            new MemberFolder(ETC), true, new HostPlan(Path.of("/")), false, CommandSpec.create());
    var member =
        new MemberInstall(
            installation,
            false,
            new S3Keys(),
            new BackupKeyFile(),
            (it, _) -> ClusterFacts.atBootstrap(it));
    try {
      var _ = member.plan(source);
      return Optional.empty();
    } catch (CliFailure e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** Makes all checks, and returns the work. */
  Runnable plan(MemberFolder source) {
    var configuration =
        HostLayout.ofThisHost()
            .withDataDirectory(PrivateFiles.read(source.file(CONFIGURATION)), Files::exists);
    // The agent's TLS files must exist to be validated. PostgreSQL's keep their paths, because
    // PgBouncer is set up with them.
    var settings = settings(withTlsFilesIn(source, "[^_]file|cert|key", configuration), source);
    var texts = new LinkedHashMap<Path, String>();
    Stream.concat(TLS_FILES.stream(), source.etcdFiles().stream())
        .forEach(it -> texts.put(target.file(it), PrivateFiles.read(source.file(it))));
    var toInstall =
        installation.managesHost()
            ? configuration
            : withTlsFilesIn(target, "file|cert|key", configuration);
    texts.put(target.file(CONFIGURATION), toInstall);
    var hosts = new TreeMap<String, String>();
    settings.otherHosts().forEach((name, host) -> hosts.put(name.value(), host));
    requireOwnHost(settings, hosts);
    var host = settings.cluster().connectAddress().host();
    if (!HostAddresses.include(host)) {
      plan.warn(
          "this is the folder of %s at %s, which is not an address of this host. That is correct only behind NAT."
              .formatted(settings.name(), host));
    }
    var earlier = new EarlierInstall(target, texts, settings, installation.managesHost());
    earlier.prepare(plan);
    var stopsAgent =
        earlier.hasAgent()
            && installation.managesHost()
            && HostPlan.ask("systemctl", "cat", AGENT_UNIT).isPresent();
    if (stopsAgent) {
      plan.announce(AGENT_UNIT + " will be stopped first.");
    }
    var adoption = AdoptionFile.in(source, settings);
    var isFirst = earlier.isReplaced() || Files.notExists(target.file(CONFIGURATION));
    if (isFirst && adoption.isPresent()) {
      AgentState.of(settings).requireNoRecord();
    }
    var handover =
        adoption
            .filter(_ -> isFirst)
            .flatMap(it ->
                it.prepare(plan, settings, () -> cluster(settings, source).major().isPresent()));
    var retirement =
        settings
            .postgresql()
            .filter(_ -> installation.managesHost() && (isFirst || adoption.isEmpty()))
            .map(it -> new PackagedService(plan, it))
            .map(it -> handover.isPresent() ? it.detaching() : it.stopping())
            .orElse(List.of());
    planHost(settings, Optional.of(source), texts, earlier.isReplaced());
    if (handover.isPresent()) {
      AdoptableServer.require(plan.obstacles().isEmpty(), String.join(" ", plan.obstacles()));
    }
    return () -> {
      installation.confirm();
      if (stopsAgent) {
        HostPlan.require(List.of("systemctl", "stop", AGENT_UNIT));
      }
      installation.write(earlier.setAside(texts));
      // The configuration file comes last, so that an interrupted command repeats these steps.
      texts.remove(target.file(CONFIGURATION));
      handover.ifPresent(ServerHandover::moveConfiguration);
      retirement.forEach(Runnable::run);
      installation.write(texts);
      changeFiles();
      installation.write(Map.of(target.file(CONFIGURATION), toInstall));
      installation.say(
          "Installed %s of cluster %s in %s."
              .formatted(settings.name(), settings.scope(), target.path()));
      changeUnits();
      handover.ifPresent(it -> installation.say(it.nextSteps(start && it.awaitAdoption())));
      if (!isFirst && adoption.filter(it -> it.isSource(settings)).isPresent()) {
        installation.say(
            "If \"matriarch list\" shows a pending restart after the adoption, run:\n  matriarch restart %s %s"
                .formatted(settings.scope(), settings.name()));
      }
      sayNextSteps(source);
    };
  }

  /** Sets up the host again for the member that is installed. */
  void updateHost() {
    var texts = new LinkedHashMap<Path, String>();
    var settings = planInstalledHost(texts);
    installation.confirm();
    installation.write(texts);
    changeFiles();
    changeUnits();
    if (plan.obstacles().isEmpty()) {
      installation.say("The host of %s is up to date.".formatted(settings.name()));
    }
  }

  /** Lists what {@link #updateHost} would change. */
  void previewHost() {
    var _ = planInstalledHost(new LinkedHashMap<>());
    installation.describe();
    installation.list("After the repairs:", plan.repairs());
    installation.say("Nothing was changed.");
  }

  private AgentSettings planInstalledHost(Map<Path, String> texts) {
    if (Files.notExists(target.file(CONFIGURATION))) {
      throw new CliFailure(
          "no member is installed in %s. Specify its folder: matriarch install FOLDER"
              .formatted(target.path()));
    }
    var settings = settings(PrivateFiles.read(target.file(CONFIGURATION)), target);
    planHost(settings, Optional.empty(), texts, false);
    return settings;
  }

  /**
   * @param folder empty for the member that is installed
   * @param texts gets the keys for the backups
   * @param replacesMember see {@link EarlierInstall#isReplaced}
   */
  private void planHost(
      AgentSettings settings,
      Optional<MemberFolder> folder,
      Map<Path, String> texts,
      boolean replacesMember) {
    var source = folder.orElse(target);
    // Installed keys may be newer than those of the folder.
    var s3 =
        keys.options()
            .or(() ->
                (replacesMember ? Stream.of(source, target) : Stream.of(target, source))
                    .map(it -> it.file(S3Keys.FILE))
                    .filter(it -> Files.exists(it))
                    .findFirst()
                    .map(PrivateFiles::read));
    s3.ifPresent(it -> texts.put(target.file(S3Keys.FILE), it));
    var key = backupKey.toInstall(source, target, replacesMember);
    key.ifPresent(it -> texts.put(target.file(BackupKey.FILE), it.text()));
    if (!installation.managesHost() || settings.postgresql().isEmpty()) {
      return;
    }
    if (RootAccess.isExposed(source.file(CONFIGURATION))) {
      plan.warn(
          "user postgres can change %s, and root will create the directories that it names. Check its content, and keep it in a directory of root, with root as its owner."
              .formatted(source.file(CONFIGURATION)));
    }
    var setup = new HostSetup(plan, settings);
    var isNew = replacesMember || Files.notExists(target.file(CONFIGURATION));
    // Later, a missing directory means that a volume is not mounted.
    if (isNew) {
      setup.prepareDataDirectory();
    }
    var cluster = cluster(settings, source);
    if (folder.isPresent()) {
      // The file names no other member with etcd, and none that was added later.
      requireOwnHost(settings, cluster.hosts());
    }
    setup.refusal(cluster.major(), cluster.dynamic()).ifPresent(why -> refuse(why, isNew));
    var pgBouncer = HostPlan.textOf(source.file(NewPgBouncer.CONFIGURATION));
    cluster
        .dynamic()
        .ifPresent(it -> {
          setup.prepareServices(it, s3.isPresent(), pgBouncer, replacesMember);
          new BackupSetup(plan, settings).prepareKey(it.backup(), key.isPresent());
        });
  }

  /** Asks only once, because that adds to the plan. */
  private ClusterFacts cluster(AgentSettings settings, MemberFolder source) {
    known = known.or(() -> Optional.of(facts.apply(settings, source)));
    return known.orElseThrow();
  }

  private static void requireOwnHost(AgentSettings settings, Map<String, String> hosts) {
    HostAddresses.refuseOtherMembers(
        settings.name().value(), settings.cluster().connectAddress().host(), hosts);
  }

  /** An installed member still gets its repairs. */
  private void refuse(String reason, boolean isNew) {
    if (isNew) {
      throw new CliFailure(reason + " Nothing was changed.");
    }
    plan.leave(reason);
  }

  private void changeFiles() {
    plan.changeFiles();
    installation.list("Repaired:", plan.repairs());
  }

  private void changeUnits() {
    if (start) {
      plan.link(AGENT_UNIT);
      plan.systemctl("enable", "--now", AGENT_UNIT);
    }
    plan.changeUnits();
    if (start && isActive(AGENT_UNIT)) {
      installation.say("The agent is running. Watch the cluster with \"matriarch list\".");
    }
  }

  private void sayNextSteps(MemberFolder source) {
    // The certificate commands find the members by their folders beside the CA.
    if (Files.notExists(new ClusterDirectory(source.path().resolve("..")).caKey())) {
      installation.say("Remove %s, which contains passwords.".formatted(source.path()));
    }
    if (!start) {
      installation.say("Start the agent:");
      installation.say(
          installation.managesHost()
              ? "  systemctl enable --now matriarch"
              : "  matriarch run " + target.file(CONFIGURATION));
    }
  }

  private static AgentSettings settings(String configuration, MemberFolder source) {
    return switch (SettingsLoader.parse(configuration)) {
      case SettingsResult.Loaded(var settings, _) -> settings;
      case SettingsResult.Invalid(var problems, _) ->
          throw new CliFailure(
              "%s is not valid; nothing was changed.\n%s"
                  .formatted(
                      source.file(CONFIGURATION),
                      problems.stream().map(Problem::format).collect(Collectors.joining("\n"))));
    };
  }

  private static String withTlsFilesIn(
      MemberFolder place, String keyEndings, String configuration) {
    var names = Stream.concat(TLS_FILES.stream(), MemberFolder.ETCD_FILES.stream()).toList();
    return new YamlText(configuration)
        .rewriting(value ->
            names.stream()
                .filter(it ->
                    value.text().equals(ETC + "/" + it)
                        && value.path().matches(".*(%s)".formatted(keyEndings)))
                .map(
                    it -> "'" + place.file(it).toAbsolutePath().toString().replace("'", "''") + "'")
                .findFirst()
                .orElse(value.written()))
        .text();
  }
}
