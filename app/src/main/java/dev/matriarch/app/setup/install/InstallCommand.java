package dev.matriarch.app.setup.install;

import static dev.matriarch.app.setup.folder.MemberFolder.CERTIFICATE;
import static dev.matriarch.app.setup.folder.MemberFolder.CONFIGURATION;
import static dev.matriarch.app.setup.install.Installation.AGENT_UNIT;
import static dev.matriarch.app.setup.install.Installation.ETC;
import static dev.matriarch.app.setup.install.Installation.isActive;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.BackupKeyFile;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.S3Keys;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.settings.AgentSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.Optional;
import java.util.concurrent.Callable;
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

  @Option(
      names = "--dry-run",
      description = "Without FOLDER: list the changes to this host, and make none.")
  private boolean dryRun;

  private final HostPlan plan = new HostPlan(Path.of("/"));

  @Override
  public Integer call() {
    if (((onlyCertificates || to.isPresent()) && (folder.isEmpty() || start))
        || (onlyCertificates && (keys.isGiven() || backupKey.isGiven()))) {
      throw new CliFailure(
          "--certificates and --to require FOLDER, and set up no services. Run \"matriarch"
              + " install\" separately for those.");
    }
    if (dryRun && (folder.isPresent() || start || keys.isGiven() || backupKey.isGiven())) {
      throw new CliFailure("--dry-run cannot be used with FOLDER, --start or a key.");
    }
    var target = new MemberFolder(to.orElse(ETC).toAbsolutePath().normalize());
    if (Files.exists(target.path()) && !Files.isWritable(target.path())) {
      throw new CliFailure("could not write to %s. Run this as root.".formatted(target.path()));
    }
    var installation = new Installation(target, to.isEmpty(), plan, force, spec);
    var member = new MemberInstall(installation, start, keys, backupKey, this::askCluster);
    if (dryRun) {
      member.previewHost();
    } else if (folder.isEmpty()) {
      member.updateHost();
    } else if (onlyCertificates) {
      new CertificateInstall(installation).run(source());
    } else {
      member.plan(source()).run();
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
}
