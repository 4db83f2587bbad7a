package dev.matriarch.app.setup.compose;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.container.ImageDefaults;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.cluster.HaproxyBind;
import dev.matriarch.app.setup.cluster.HaproxyConfiguration;
import dev.matriarch.app.setup.cluster.NewPgBouncer;
import dev.matriarch.app.setup.folder.ClientFolder;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.version.BuildVersion;
import dev.matriarch.config.yaml.YamlText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** Turns the directory of {@code init} into a Compose project, or into one for each host. */
public record ComposeProject(ComposeFile file, List<Member> members, boolean withPgBouncer) {
  /** The options of {@code init} for containers. */
  public static final class Options {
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

    /** Names the default. */
    @Option(names = "--no-pgbouncer", hidden = true)
    private boolean withoutPgBouncer;

    /**
     * Empty without {@code --compose}.
     *
     * @throws CliFailure if the other options or the members do not fit containers
     */
    public Optional<ComposeProject> project(
        String scope, List<Member> members, boolean withPgBouncer, ParseResult given) {
      if (!isWanted) {
        refuseIf(image.isPresent(), "--image requires --compose.");
        refuseIf(withoutPgBouncer, "--no-pgbouncer requires --compose.");
        return Optional.empty();
      }
      var name = image.orElse("matriarch:" + BuildVersion.current().replace('~', '-'));
      refuseIf(
          !name.matches("\\w[\\w./:@-]*"),
          "--image: \"%s\" is not an image name. Use the form NAME:TAG.".formatted(name));
      refuseIf(
          withoutPgBouncer && withPgBouncer,
          "--pgbouncer and --no-pgbouncer cannot be used together.");
      var project = new ComposeProject(new ComposeFile(scope, name), members, withPgBouncer);
      for (var option : given.matchedOptions()) {
        refuseIf(
            !SUPPORTED.contains(option.longestName()),
            option.longestName() + " cannot be used with --compose.");
      }
      refuseIf(
          project.isOnOneHost() && given.hasMatchedOption("--clients"),
          "--clients has no effect on one host, where all clients connect through HAProxy.");
      refuseIf(
          project.isOnOneHost() && given.hasMatchedOption("--haproxy-bind"),
          "--haproxy-bind has no effect on one host, where compose.yaml publishes HAProxy's"
              + " ports.");
      return Optional.of(project);
    }
  }

  private static final List<String> SUPPORTED =
      List.of(
          "--compose",
          "--image",
          "--dir",
          "--witness",
          "--clients",
          "--haproxy-bind",
          "--tls",
          "--secure",
          "--no-secure",
          "--pgbouncer",
          "--pool",
          "--no-pgbouncer");

  public ComposeProject {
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

  public static boolean isService(Member member) {
    return member.name().equals(member.host());
  }

  /** Those with PostgreSQL. */
  public int membersPerHost() {
    return isOnOneHost() ? (int) members.stream().filter(it -> !it.isWitness()).count() : 1;
  }

  private boolean isOnOneHost() {
    return isService(members.getFirst());
  }

  /** Adapts the directory, which was just created, and returns the next steps for the user. */
  public String write(ClusterDirectory target, ClusterOptions options) {
    try {
      for (var member : members) {
        var folder = target.folder(member);
        edit(folder.file(MemberFolder.CONFIGURATION), it -> inContainer(it, member));
        if (withPgBouncer && !member.isWitness()) {
          edit(folder.file(NewPgBouncer.CONFIGURATION), ComposeProject::pgBouncerInContainer);
        }
        folder.shareWithContainer();
        if (!isOnOneHost()) {
          writeProject(folder.path(), file.forHostOf(member));
        }
      }
      if (isOnOneHost()) {
        writeProject(target.path(), file.forOneHost(members, clientsName(target), withPgBouncer));
        shareHaproxy(target);
      }
    } catch (IOException e) {
      throw new CliFailure(
          "could not write the files (%s). Remove %s, and try again.".formatted(e, target.path()));
    }
    return (isOnOneHost() ? stepsOnOneHost(target, options) : stepsOnHosts(target, options))
        + """
        The REST login is in each matriarch.yml. Keep %s private, and back it up:
        it is required to add members and to renew certificates, which expire in %d days.
        """
            .formatted(target.caKey(), Openssl.MEMBER_DAYS);
  }

  private static void edit(Path file, UnaryOperator<String> change) {
    new PrivateFiles().put(file, change.apply(PrivateFiles.read(file))).write();
  }

  /** It logs to the container's output. A pid file would outlive a restart of the container. */
  private static String pgBouncerInContainer(String configuration) {
    return configuration
        .replaceFirst("(?m)^logfile .*\n", "")
        .replaceFirst(
            "(?m)^pidfile .*\n",
            """
            ; A container that is created again can have another address.
            dns_max_ttl = 1
            dns_nxdomain_ttl = 1
            """)
        .replace("/etc/pgbouncer/", ComposeFile.FOLDER + "/")
        .replace("/var/lib/matriarch/", ImageDefaults.AGENT_DIR + "/");
  }

  private static String inContainer(String configuration, Member member) {
    var file = new YamlText(configuration).with("cluster.data_dir", ImageDefaults.AGENT_DIR);
    return member.isWitness()
        ? file.text()
        : file.with("postgresql.data_dir", ImageDefaults.DATA_DIR)
            .with("bootstrap.method", "image")
            .commenting("bootstrap.method", "initdb, then the scripts in " + ComposeFile.SCRIPTS)
            .with("bootstrap.image.command", ImageDefaults.BOOTSTRAP_COMMAND)
            .text();
  }

  private static void writeProject(Path directory, String text) throws IOException {
    setMode(Files.writeString(directory.resolve(ComposeFile.NAME), text), "rw-r-----");
    setMode(Files.createDirectory(directory.resolve(ComposeFile.SCRIPTS)), "rwxr-xr-x");
  }

  private static String clientsName(ClusterDirectory target) {
    return String.valueOf(target.clients().path().getFileName());
  }

  /** One file serves all members. */
  private void shareHaproxy(ClusterDirectory target) throws IOException {
    edit(
        target.clients().haproxy(),
        it -> HaproxyBind.ALL.applyTo(HaproxyConfiguration.followingDns(it)));
    for (var member : members) {
      Files.delete(target.folder(member).file(ClientFolder.HAPROXY));
    }
  }

  private static void setMode(Path path, String mode) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  private String stepsOnOneHost(ClusterDirectory target, ClusterOptions options) {
    return """
    Wrote %s, with a compose.yaml for all members. One host is only for evaluation; for
    production, specify an address for each member.

    1. Put any scripts that prepare the database into %1$s/initdb.d.
    2. Start the cluster:
         cd %s
         docker compose up --detach --wait
         docker compose exec %s matriarch list
    3. Connect to the primary, and create a role for the application:
         PGPASSFILE=superuser.pgpass psql -h 127.0.0.1 -p 5000 -U postgres
    4. Print the application's connection string. For a program on this host:
         %s%s
       For a service of this project%s:
         %4$s --host haproxy

    %sThe web UI is at http://127.0.0.1:8008/ui.
    """
        .formatted(
            target.path(),
            ClusterDirectory.word(target.path()),
            members.getFirst().name(),
            dsnCommand(members.getFirst().name()),
            options.withTls()
                ? " --sslrootcert \"$PWD/%s/%s\"".formatted(clientsName(target), MemberFolder.CA)
                : "",
            options.withTls()
                ? ", with the volume ./%s:/etc/haproxy:ro,z".formatted(clientsName(target))
                : "",
            routes());
  }

  private String stepsOnHosts(ClusterDirectory target, ClusterOptions options) {
    return """
    Wrote %s, with a folder and a compose.yaml for each member, and a folder for the clients.

    1. Put any scripts that prepare the database into the initdb.d of every member's folder.
    2. Copy each member's folder to its host with "scp -rp". The host needs the image %s.
    3. On each host, in the folder, which must stay there:
         docker compose up --detach
         docker compose exec MEMBER matriarch list
    4. Connect, and create a role for the application:
         PGPASSFILE=%s psql 'host=%s user=postgres target_session_attrs=read-write'
    5. Install HAProxy on each application's host, which should not be a member. This
       replaces its haproxy.cfg and ca.crt:
         scp -p %s/* HAPROXY_HOST:/etc/haproxy/
         ssh HAPROXY_HOST systemctl restart haproxy
    6. On any member's host, print the application's connection string:
         %s

    %sThe members must reach each other on the ports 5432, 7400 and 8008.
    HAProxy must reach them on the ports 5432%s and 8008.
    %sA member folder's group can read its passwords.
    """
        .formatted(
            target.path(),
            file.image(),
            ClusterDirectory.word(target.pgpass()),
            members.stream()
                .filter(it -> !it.isWitness())
                .map(Member::host)
                .collect(Collectors.joining(",")),
            ClusterDirectory.word(target.clients().path()),
            dsnCommand("MEMBER"),
            routes(),
            withPgBouncer ? ", 6432" : "",
            withPgBouncer && !options.isSecure()
                ? "PgBouncer accepts passwords from any address; restrict port 6432 with a"
                    + " firewall.\n"
                : "");
  }

  private static String dsnCommand(String member) {
    return "docker compose exec %s matriarch dsn --for libpq --route direct".formatted(member);
  }

  private String routes() {
    return withPgBouncer
        ? "HAProxy has port 5000 for the primary, 5002 for PgBouncer, and 5003 for reads.\n"
        : "HAProxy has port 5000 for the primary, and 5003 for reads.\n";
  }
}
