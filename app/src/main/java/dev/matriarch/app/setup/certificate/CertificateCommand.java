package dev.matriarch.app.setup.certificate;

import dev.matriarch.app.client.ChangeConnection;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.Openssl;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code certificate}: issues certificates with the CA in the directory of {@code init}. */
@Command(
    name = "certificate",
    description = "Add, list, renew or revoke certificates, or replace the CA.",
    mixinStandardHelpOptions = true,
    subcommands = {
      CertificateCommand.Add.class,
      ListCertificatesCommand.class,
      CertificateCommand.Renew.class,
      RevokeCertificateCommand.class,
      CertificateCommand.NewCa.class,
      CertificateCommand.DropOldCa.class
    })
public final class CertificateCommand {
  private static final String INSTALL =
      "Copy each folder to its host, and run there as root: matriarch install --certificates"
          + " FOLDER";

  private static String copyToClients(ClusterDirectory directory) {
    return "Copy %s to all clients that verify the servers, by default into /etc/haproxy, and restart applications that read it only once."
        .formatted(directory.caForClients());
  }

  /** What all subcommands have in common. */
  abstract static class OnDirectory implements Runnable {
    @Spec CommandSpec spec = CommandSpec.create();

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
      description = "Create a folder with the key and certificate of a new member or operator.",
      mixinStandardHelpOptions = true)
  static final class Add extends OnDirectory {
    @Mixin private final Validity validity = new Validity();

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "[NAME=]HOST",
        description = "The new member.")
    private Optional<String> member = Optional.empty();

    @Option(
        names = "--operator",
        paramLabel = "NAME",
        description =
            "Issue a personal login for the REST API instead, with a configuration for -c.")
    private Optional<String> operator = Optional.empty();

    @Override
    List<String> change(ClusterDirectory directory) {
      if (member.isPresent() == operator.isPresent()) {
        throw new CommandLine.ParameterException(
            spec.commandLine(), "Specify either [NAME=]HOST or --operator NAME.");
      }
      if (operator.isPresent()) {
        var folder = directory.addOperator(operator.get(), validity.days);
        return List.of(
            "Wrote %s. Give a copy to %s, then delete operator.key here."
                .formatted(folder.path(), operator.get()),
            "To use it: matriarch list -c %s%s"
                .formatted(
                    ClusterDirectory.word(folder.configuration()),
                    directory.members().isEmpty() ? " --url https://HOST:8008" : ""));
      }
      return List.of(
          "Wrote %s."
              .formatted(
                  directory.folder(directory.add(member.orElseThrow(), validity.days)).path()),
          "Copy it to its host. For a new member, put its matriarch.yml into the folder and run"
              + " there as root: matriarch install FOLDER",
          "For a member that is already configured: matriarch install --certificates FOLDER");
    }
  }

  @Command(
      name = "renew",
      description =
          "Renew the members' certificates: in the running cluster, or with new keys in their"
              + " folders.",
      mixinStandardHelpOptions = true)
  static final class Renew extends OnDirectory {
    @Mixin private final Validity validity = new Validity();

    @Parameters(index = "1..*", paramLabel = "MEMBER", description = "Default: all members.")
    private List<String> names = new ArrayList<>();

    @Mixin private final ChangeConnection connection = new ChangeConnection();

    @Option(
        names = "--online",
        description =
            "Keep the keys, and put the new certificates into effect in the running cluster.")
    private boolean online;

    @Override
    List<String> change(ClusterDirectory directory) {
      if (online) {
        new DirectoryLogin(connection, spec, Optional.of(directory))
            .run(it -> new OnlineRenewal(directory, it, validity.days).run(names));
        return List.of();
      }
      if (connection.isGiven()) {
        throw new CliFailure("-c and --url require --online; nothing was changed.");
      }
      var renewed = directory.renew(names, validity.days).stream().map(Member::name).toList();
      return List.of(
          "Renewed the certificates of %s.".formatted(String.join(", ", renewed)),
          directory.authorities().size() > 1
              ? "Clients reject them unless they already have the current %s."
                  .formatted(directory.caForClients())
              : "The CA is the same, so clients need no new file.",
          INSTALL);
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
              copyToClients(directory),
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
          INSTALL,
          copyToClients(directory));
    }
  }
}
