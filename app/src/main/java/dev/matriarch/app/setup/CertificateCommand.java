package dev.matriarch.app.setup;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code certificate}: changes the directory of {@code init}, and contacts no host. */
@Command(
    name = "certificate",
    description = "Add or renew the members' certificates, or replace the CA.",
    mixinStandardHelpOptions = true,
    subcommands = {
      CertificateCommand.Add.class,
      CertificateCommand.Renew.class,
      CertificateCommand.NewCa.class,
      CertificateCommand.DropOldCa.class
    })
public final class CertificateCommand {
  private static final String INSTALL =
      "Copy each folder to its host, and run there as root: matriarch install --certificates"
          + " FOLDER";

  /** What all subcommands have in common. */
  abstract static class OnDirectory implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(
        index = "0",
        paramLabel = "DIRECTORY",
        description = "The directory with the CA, as created by \"matriarch init\".")
    private Path path = Path.of("");

    /** Does the work, and returns the lines to print. */
    abstract List<String> change(ClusterDirectory directory);

    @Override
    public void run() {
      change(new ClusterDirectory(path)).forEach(spec.commandLine().getOut()::println);
    }
  }

  static final class Validity {
    @Option(
        names = "--days",
        paramLabel = "DAYS",
        description = "How long a certificate is valid (default: " + Openssl.MEMBER_DAYS + ").")
    private int days = Openssl.MEMBER_DAYS;
  }

  @Command(
      name = "add",
      description = "Create a folder with the key and certificate of a new member.",
      mixinStandardHelpOptions = true)
  static final class Add extends OnDirectory {
    @Mixin private final Validity validity = new Validity();

    @Parameters(index = "1", paramLabel = "[NAME=]HOST", description = "The new member.")
    private String member = "";

    @Override
    List<String> change(ClusterDirectory directory) {
      return List.of(
          "Wrote %s.".formatted(directory.folder(directory.add(member, validity.days)).path()),
          "Copy it to its host. For a new member, put its matriarch.yml into the folder and run"
              + " there as root: matriarch install FOLDER",
          "For a member that is already configured: matriarch install --certificates FOLDER");
    }
  }

  @Command(
      name = "renew",
      description = "Replace the keys and certificates in the members' folders.",
      mixinStandardHelpOptions = true)
  static final class Renew extends OnDirectory {
    @Mixin private final Validity validity = new Validity();

    @Parameters(index = "1..*", paramLabel = "MEMBER", description = "Default: all members.")
    private List<String> names = new ArrayList<>();

    @Override
    List<String> change(ClusterDirectory directory) {
      var renewed = directory.renew(names, validity.days).stream().map(Member::name).toList();
      return List.of(
          "Renewed the certificates of %s.".formatted(String.join(", ", renewed)), INSTALL);
    }
  }

  @Command(
      name = "new-ca",
      description = "Create a CA. A previous one stays trusted until drop-old-ca.",
      mixinStandardHelpOptions = true)
  static final class NewCa extends OnDirectory {
    @Override
    List<String> change(ClusterDirectory directory) {
      return directory.newCa()
          ? List.of(
              "Created a new CA. The members' folders trust both the new and the old one.",
              INSTALL,
              "One minute after the last host, continue with \"matriarch certificate renew\".")
          : List.of(
              "Created a CA. Keep %s private.".formatted(directory.caKey()),
              "Continue with \"matriarch certificate add\" for each member.");
    }
  }

  @Command(
      name = "drop-old-ca",
      description = "Stop trusting the previous CA, after all certificates were renewed.",
      mixinStandardHelpOptions = true)
  static final class DropOldCa extends OnDirectory {
    @Override
    List<String> change(ClusterDirectory directory) {
      directory.dropOldCa();
      return List.of(
          "The members' folders trust only the new CA. All hosts must already have their renewed"
              + " certificates.",
          INSTALL);
    }
  }
}
