package dev.matriarch.app.setup;

import dev.matriarch.app.cli.Version;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.container.ImageDefaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** Turns the directory of {@code init} into a Compose project, or into one for each host. */
record ComposeProject(ComposeFile file, List<Member> members) {
  /** The options of {@code init} for containers. */
  static final class Options {
    @Option(
        names = "--compose",
        description =
            "Run the members in containers. Plain names such as pg1 become the services of one"
                + " compose.yaml; with addresses or qualified host names, each host gets its own.")
    private boolean isWanted;

    @Option(
        names = "--image",
        paramLabel = "IMAGE",
        description = "The image for --compose (default: matriarch:VERSION).")
    private Optional<String> image = Optional.empty();

    /**
     * Empty without {@code --compose}.
     *
     * @throws CliFailure if the other options or the members do not fit containers
     */
    Optional<ComposeProject> project(String scope, List<Member> members, ParseResult given) {
      if (!isWanted) {
        refuseIf(image.isPresent(), "--image requires --compose.");
        return Optional.empty();
      }
      var name = image.orElse("matriarch:" + Version.current().replace('~', '-'));
      refuseIf(
          !name.matches("\\w[\\w./:@-]*"),
          "--image: \"%s\" is not an image name. Use the form NAME:TAG.".formatted(name));
      var project = new ComposeProject(new ComposeFile(scope, name), members);
      for (var option : given.matchedOptions()) {
        refuseIf(
            !SUPPORTED.contains(option.longestName()),
            option.longestName() + " cannot be used with --compose.");
      }
      refuseIf(
          project.isOnOneHost() && given.hasMatchedOption("--clients"),
          "--clients has no effect on one host, where all clients connect through HAProxy.");
      return Optional.of(project);
    }
  }

  private static final List<String> SUPPORTED =
      List.of("--compose", "--image", "--dir", "--witness", "--clients", "--tls", "--secure");

  ComposeProject {
    refuseIf(
        members.stream().map(ComposeProject::isService).distinct().count() > 1,
        "the members mix service names and hosts. Use plain names for one host, or an address for"
            + " each member.");
    refuseIf(
        members.stream().anyMatch(it -> it.name().equals(ComposeFile.HAPROXY)),
        "\"haproxy\" is the name of the load balancer's service. Choose another member name.");
  }

  private static void refuseIf(boolean isWrong, String message) {
    if (isWrong) {
      throw new CliFailure(message);
    }
  }

  static boolean isService(Member member) {
    return member.name().equals(member.host());
  }

  /** Those with PostgreSQL. */
  int membersPerHost() {
    return isOnOneHost() ? (int) members.stream().filter(it -> !it.isWitness()).count() : 1;
  }

  private boolean isOnOneHost() {
    return isService(members.getFirst());
  }

  /** Adapts the directory, which was just created, and returns the next steps for the user. */
  String write(ClusterDirectory target) {
    try {
      for (var member : members) {
        var folder = target.folder(member);
        var configuration = folder.file(MemberFolder.CONFIGURATION);
        new PrivateFiles()
            .put(configuration, inContainer(PrivateFiles.read(configuration), member))
            .write();
        folder.shareWithContainer();
        if (!isOnOneHost()) {
          writeProject(folder.path(), file.forHostOf(member));
        }
      }
      if (isOnOneHost()) {
        writeProject(target.path(), file.forOneHost(members));
        moveHaproxy(target);
      }
    } catch (IOException e) {
      throw new CliFailure(
          "could not write the files (%s). Remove %s, and try again.".formatted(e, target.path()));
    }
    return (isOnOneHost() ? stepsOnOneHost(target) : stepsOnHosts(target))
        + """
        The REST login is in each matriarch.yml. Keep %s private, and back it up:
        it is required to add members and to renew certificates, which expire in %d days.
        """
            .formatted(target.caKey(), Openssl.MEMBER_DAYS);
  }

  private static String inContainer(String configuration, Member member) {
    var method =
        """
          method: image                 # initdb, then the scripts in %s
          image:
            command: %s
        """
            .formatted(ComposeFile.SCRIPTS, ImageDefaults.BOOTSTRAP_COMMAND);
    return configuration
        .replaceFirst("(?ms)(^cluster:.*?^  data_dir: )\\S+", "$1" + ImageDefaults.AGENT_DIR)
        .replaceFirst("(?ms)(^postgresql:.*?^  data_dir: )\\S+", "$1" + ImageDefaults.DATA_DIR)
        .replaceFirst("(?m)^bootstrap:\n", member.isWitness() ? "$0" : "$0" + method);
  }

  private static void writeProject(Path directory, String text) throws IOException {
    setMode(Files.writeString(directory.resolve(ComposeFile.NAME), text), "rw-r-----");
    setMode(Files.createDirectory(directory.resolve(ComposeFile.SCRIPTS)), "rwxr-xr-x");
  }

  /** One file serves all members. It has no secret, and HAProxy's own user reads it. */
  private void moveHaproxy(ClusterDirectory target) throws IOException {
    var name = "haproxy.cfg";
    var text = PrivateFiles.read(target.folder(members.getFirst()).file(name));
    setMode(
        Files.writeString(target.path().resolve(name), HaproxyConfiguration.followingDns(text)),
        "rw-r--r--");
    for (var member : members) {
      Files.delete(target.folder(member).file(name));
    }
  }

  private static void setMode(Path path, String mode) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  private String stepsOnOneHost(ClusterDirectory target) {
    return """
    Wrote %s, with a compose.yaml for all members. One host is only for evaluation; for
    production, specify an address for each member.

    1. Put any scripts that prepare the database into %1$s/initdb.d.
    2. Start the cluster:
         cd %s
         docker compose up --detach --wait
         docker compose exec %s matriarch list
    3. Connect to the primary (the replicas are on port 5001):
         PGPASSFILE=superuser.pgpass psql -h 127.0.0.1 -p 5000 -U postgres

    The web UI is at http://127.0.0.1:8008/ui.
    """
        .formatted(target.path(), InitCommand.word(target.path()), members.getFirst().name());
  }

  private String stepsOnHosts(ClusterDirectory target) {
    return """
    Wrote %s, with a folder and a compose.yaml for each member.

    1. Put any scripts that prepare the database into the initdb.d of every folder.
    2. Copy each folder to its host with "scp -rp". The host needs the image %s.
    3. On each host, in the folder, which must stay there:
         docker compose up --detach
         docker compose exec MEMBER matriarch list
    4. Connect:
         PGPASSFILE=%s psql 'host=%s user=postgres target_session_attrs=read-write'

    The members must reach each other on the ports 5432, 7400 and 8008.
    A folder's group can read its passwords. Each folder also has a haproxy.cfg.
    """
        .formatted(
            target.path(),
            file.image(),
            InitCommand.word(target.pgpass()),
            members.stream()
                .filter(it -> !it.isWitness())
                .map(Member::host)
                .collect(Collectors.joining(",")));
  }
}
