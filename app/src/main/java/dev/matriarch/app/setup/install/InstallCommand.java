package dev.matriarch.app.setup.install;

import static dev.matriarch.app.setup.folder.MemberFolder.CERTIFICATE;
import static dev.matriarch.app.setup.folder.MemberFolder.CONFIGURATION;
import static dev.matriarch.app.setup.folder.MemberFolder.TLS_FILES;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Prompt;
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
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.security.cert.CertificateException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code install}: puts a member's folder in place on its host, and sets up the services that the
 * cluster uses.
 */
@Command(
    name = "install",
    description = {
      "Install a member's folder, and set up backups, PgBouncer and the virtual IP on this host.",
      "Run it as root, and again without FOLDER after changing these settings.",
      "It replaces an installed member only if that has never joined a cluster."
    },
    mixinStandardHelpOptions = true)
public final class InstallCommand implements Callable<Integer> {
  private static final Path ETC = Path.of("/etc/matriarch");
  private static final String AGENT_UNIT = "matriarch.service";

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      arity = "0..1",
      paramLabel = "FOLDER",
      description = "The folder of this host's member, from \"matriarch init\".")
  private Optional<Path> folder = Optional.empty();

  @Option(names = "--start", description = "Also enable and start the agent.")
  private boolean start;

  @Mixin private final S3Keys keys = new S3Keys();
  @Mixin private final BackupKeyFile backupKey = new BackupKeyFile();

  @Option(
      names = "--certificates",
      description = "Install only the key and the certificates, replacing the current ones.")
  private boolean onlyCertificates;

  @Option(
      names = "--to",
      paramLabel = "DIRECTORY",
      description =
          "Install into DIRECTORY instead of /etc/matriarch, and do not change systemd services.")
  private Optional<Path> to = Optional.empty();

  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  private final HostPlan plan = new HostPlan(Path.of("/"));

  @Override
  public Integer call() {
    if (((onlyCertificates || to.isPresent()) && (folder.isEmpty() || start))
        || (onlyCertificates && (keys.isGiven() || backupKey.isGiven()))) {
      throw new CliFailure(
          "--certificates and --to require FOLDER, and set up no services. Run \"matriarch"
              + " install\" separately for those.");
    }
    var target = new MemberFolder(to.orElse(ETC).toAbsolutePath().normalize());
    if (Files.exists(target.path()) && !Files.isWritable(target.path())) {
      throw new CliFailure("could not write to %s. Run this as root.".formatted(target.path()));
    }
    if (folder.isEmpty()) {
      updateHost(target);
    } else if (onlyCertificates) {
      installCertificates(source(), target);
    } else {
      planMember(source(), target, this::askCluster).run();
    }
    if (plan.obstacles().isEmpty()) {
      return CommandLine.ExitCode.OK;
    }
    var left =
        "this host is not completely set up:\n%sThen run: matriarch install%s"
            .formatted(
                String.join("\n", plan.obstacles()).indent(2),
                start && !isActive(AGENT_UNIT) ? " --start" : "");
    if (start || folder.isEmpty()) {
      throw new CliFailure(left);
    }
    spec.commandLine().getErr().println("warning: " + left);
    return CommandLine.ExitCode.OK;
  }

  /**
   * Why the folder of a new cluster could not be installed on this host now. This changes nothing,
   * and asks no agent.
   */
  public static Optional<String> refusal(MemberFolder source) {
    var command = new InstallCommand();
    command.folder = Optional.of(source.path());
    try {
      var _ =
          command.planMember(
              source, new MemberFolder(ETC), (it, _) -> ClusterFacts.atBootstrap(it));
      return Optional.empty();
    } catch (CliFailure e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private ClusterFacts askCluster(AgentSettings settings, MemberFolder source) {
    return ClusterFacts.ask(settings, source.file(CONFIGURATION), plan, spec);
  }

  private MemberFolder source() {
    var source = new MemberFolder(folder.orElseThrow());
    if (!Files.isRegularFile(source.file(CERTIFICATE))) {
      throw new CliFailure(
          "could not find %s. Specify the folder of one member, as created by \"matriarch init\"."
              .formatted(source.file(CERTIFICATE)));
    }
    source.requireConsistent();
    checkValidity(source);
    return source;
  }

  private void updateHost(MemberFolder installed) {
    if (Files.notExists(installed.file(CONFIGURATION))) {
      throw new CliFailure(
          "no member is installed in %s. Specify its folder: matriarch install FOLDER"
              .formatted(installed.path()));
    }
    var settings = settings(PrivateFiles.read(installed.file(CONFIGURATION)), installed);
    var texts = new LinkedHashMap<Path, String>();
    planHost(settings, installed, installed, texts, false, this::askCluster);
    confirm();
    write(texts, installed);
    changeFiles();
    changeUnits();
    if (plan.obstacles().isEmpty()) {
      say("The host of %s is up to date.".formatted(settings.name()));
    }
  }

  /**
   * @param texts gets the keys for the backups
   * @param replacesMember see {@link EarlierInstall#isReplaced}
   */
  private void planHost(
      AgentSettings settings,
      MemberFolder source,
      MemberFolder target,
      Map<Path, String> texts,
      boolean replacesMember,
      BiFunction<AgentSettings, MemberFolder, ClusterFacts> facts) {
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
    if (to.isPresent() || settings.postgresql().isEmpty()) {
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
    var cluster = facts.apply(settings, source);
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
    list("Repaired:", plan.repairs());
  }

  private void changeUnits() {
    if (start) {
      plan.link(AGENT_UNIT);
      plan.systemctl("enable", "--now", AGENT_UNIT);
    }
    plan.changeUnits();
    if (start && isActive(AGENT_UNIT)) {
      say("The agent is running. Watch the cluster with \"matriarch list\".");
    }
  }

  private static boolean isActive(String unit) {
    return HostPlan.ask("systemctl", "is-active", unit).isPresent();
  }

  /** Makes all checks, and returns the work. */
  private Runnable planMember(
      MemberFolder source,
      MemberFolder target,
      BiFunction<AgentSettings, MemberFolder, ClusterFacts> facts) {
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
        to.isEmpty() ? configuration : withTlsFilesIn(target, "file|cert|key", configuration);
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
    var earlier = new EarlierInstall(target, texts, settings, to.isEmpty());
    earlier.prepare(plan);
    var stopsAgent =
        earlier.hasAgent()
            && to.isEmpty()
            && HostPlan.ask("systemctl", "cat", AGENT_UNIT).isPresent();
    if (stopsAgent) {
      plan.announce(AGENT_UNIT + " will be stopped first.");
    }
    var adoption = AdoptionFile.in(source, settings);
    var isFirst = earlier.isReplaced() || Files.notExists(target.file(CONFIGURATION));
    if (isFirst && adoption.isPresent()) {
      AgentState.of(settings).requireNoRecord();
    }
    var handover = adoption.filter(_ -> isFirst).flatMap(it -> it.prepare(plan, settings));
    var retirement =
        settings
            .postgresql()
            .filter(_ -> to.isEmpty() && (isFirst || adoption.isEmpty()))
            .map(it -> new PackagedService(plan, it))
            .map(it -> handover.isPresent() ? it.detaching() : it.stopping())
            .orElse(List.of());
    planHost(settings, source, target, texts, earlier.isReplaced(), facts);
    if (handover.isPresent()) {
      AdoptableServer.require(plan.obstacles().isEmpty(), String.join(" ", plan.obstacles()));
    }
    return () -> {
      confirm();
      if (stopsAgent) {
        HostPlan.require(List.of("systemctl", "stop", AGENT_UNIT));
      }
      write(earlier.setAside(texts), target);
      // The configuration file comes last, so that an interrupted command repeats these steps.
      texts.remove(target.file(CONFIGURATION));
      handover.ifPresent(ServerHandover::moveConfiguration);
      retirement.forEach(Runnable::run);
      write(texts, target);
      changeFiles();
      write(Map.of(target.file(CONFIGURATION), toInstall), target);
      say(
          "Installed %s of cluster %s in %s."
              .formatted(settings.name(), settings.scope(), target.path()));
      changeUnits();
      handover.ifPresent(it -> say(it.nextSteps(start && it.awaitAdoption())));
      sayNextSteps(source, target);
    };
  }

  private void sayNextSteps(MemberFolder source, MemberFolder target) {
    // The certificate commands find the members by their folders beside the CA.
    if (Files.notExists(new ClusterDirectory(source.path().resolve("..")).caKey())) {
      say("Remove %s, which contains passwords.".formatted(source.path()));
    }
    if (!start) {
      say("Start the agent:");
      say(
          to.isEmpty()
              ? "  systemctl enable --now matriarch"
              : "  matriarch run " + target.file(CONFIGURATION));
    }
  }

  private void installCertificates(MemberFolder source, MemberFolder target) {
    var replaces = Files.exists(target.file(CERTIFICATE));
    if (replaces) {
      checkSuccession(source, target);
    }
    confirm();
    var texts = new LinkedHashMap<Path, String>();
    TLS_FILES.forEach(it -> texts.put(target.file(it), PrivateFiles.read(source.file(it))));
    write(texts, target);
    say(
        "Installed the certificate of %s in %s; it expires at %s."
            .formatted(
                source.commonName(),
                target.path(),
                source.certificate().getNotAfter().toInstant()));
    say(
        replaces
            ? "A running agent uses the new files within a minute."
            : "To use them, set member.crt, member.key and ca.crt in cluster.tls.");
    if (to.isEmpty()) {
      reloadIfServing(AGENT_UNIT, target.file(CONFIGURATION));
      reloadIfServing("pgbouncer.service", PgBouncerSetup.fileInUse(plan));
    }
  }

  /** PostgreSQL and PgBouncer read their certificate only at a reload. */
  private void reloadIfServing(String unit, Path configuration) {
    var serves =
        HostPlan.textOf(configuration)
            .lines()
            .anyMatch(it -> it.contains("_cert_file") && it.contains(ETC + "/" + CERTIFICATE));
    if (serves && isActive(unit)) {
      HostPlan.require(List.of("systemctl", "reload", unit));
      say("Reloaded %s, so that clients get the new certificate.".formatted(unit));
    }
  }

  /**
   * Checks a certificate that replaces the installed one. The other members presumably trust the
   * same CAs as this host, and must accept it.
   */
  private void checkSuccession(MemberFolder source, MemberFolder installed) {
    var name = source.commonName();
    var own =
        installed
            .configuration()
            .filter(it -> it.textAt("cluster.members." + name).isPresent())
            .flatMap(it -> it.textAt("name"))
            .filter(it -> !it.equals(name));
    if (own.isPresent()) {
      throw new CliFailure(
          "this is the certificate of %s, but this host is %s; nothing was changed. Install each folder on its own host."
              .formatted(name, own.get()));
    }
    if (!name.equals(installed.commonName())) {
      plan.warn(
          "this is the certificate of %s, but this host has that of %s."
              .formatted(name, installed.commonName()));
    }
    if (!source.isSignedBy(installed.authorities())) {
      plan.warn(
          "this host does not trust the CA of the new certificate yet. Members that do not"
              + " trust it either will reject this member. First install only the new ca.crt on all"
              + " members.");
    }
    if (!installed.isSignedBy(source.authorities())) {
      plan.warn(
          "the new ca.crt does not include the CA of this host's current certificate. This"
              + " member will reject members whose certificates are still from that CA.");
    }
  }

  private void checkValidity(MemberFolder source) {
    var certificate = source.certificate();
    try {
      certificate.checkValidity();
    } catch (CertificateException _) {
      plan.warn(
          "the certificate is valid only from %s to %s. Check the clocks, or renew it."
              .formatted(
                  certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant()));
    }
  }

  private void confirm() {
    list("Changes to this host:", plan.changes());
    plan.warnings().forEach(it -> spec.commandLine().getErr().println("warning: " + it));
    if (!(plan.changes().isEmpty() && plan.warnings().isEmpty())
        && !force
        && !new Prompt(spec.commandLine().getOut()).confirm("Continue?")) {
      throw new CliFailure("nothing was changed.");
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
    var text = configuration;
    for (var name : Stream.concat(TLS_FILES.stream(), MemberFolder.ETCD_FILES.stream()).toList()) {
      var quoted = "'" + place.file(name).toAbsolutePath().toString().replace("'", "''") + "'";
      text =
          text.replaceAll(
              "(?<=(?:%s): )(['\"]?)%s\\1(?![\\w.-])"
                  .formatted(keyEndings, Pattern.quote(ETC + "/" + name)),
              Matcher.quoteReplacement(quoted));
    }
    return text;
  }

  private static void write(Map<Path, String> texts, MemberFolder target) {
    var readers = agentGroup(target.path());
    try {
      RootAccess.createDirectory(target.path(), "rwxr-xr-x");
    } catch (IOException e) {
      throw new CliFailure(
          "could not create %s: %s".formatted(target.path(), FileFailure.reason(e)));
    }
    var files = new PrivateFiles();
    texts.forEach((file, text) -> {
      if (!HostPlan.textOf(file).equals(text)) {
        files.put(file, text);
      }
    });
    files.write(readers);
  }

  /** The service runs as postgres, and must be able to read root's files but not to change them. */
  private static Optional<GroupPrincipal> agentGroup(Path directory) {
    if (!RootAccess.isRoot()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          directory
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByGroupName("postgres"));
    } catch (IOException _) {
      throw new CliFailure(
          "the group \"postgres\" does not exist. Install PostgreSQL, or create that user.");
    }
  }

  /** The Ansible role recognizes a change by these items. */
  private void list(String heading, List<String> items) {
    if (!items.isEmpty()) {
      say(heading);
      items.forEach(it -> say("  - " + it));
    }
  }

  private void say(String line) {
    spec.commandLine().getOut().println(line);
  }
}
