package dev.matriarch.app.setup.init;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.setup.adoption.AdoptOptions;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.cluster.NewCluster;
import dev.matriarch.app.setup.compose.ComposeProject;
import dev.matriarch.app.setup.folder.BackupKeyFile;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.app.setup.host.PgBackRestSupport;
import dev.matriarch.app.setup.install.MemberInstall;
import dev.matriarch.app.setup.recovery.FromBackupOptions;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.config.settings.Subnet;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import dev.matriarch.protocol.sync.SyncMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code init}: writes all files of a new cluster, and changes no host. */
@Command(
    name = "init",
    description = "Write the configuration, passwords and certificates of a new cluster.",
    mixinStandardHelpOptions = true)
public final class InitCommand implements Callable<Integer> {
  private static final String SAME_NETWORK = "samenet";

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name (prompted for if omitted).")
  private Optional<String> name = Optional.empty();

  @Parameters(
      index = "1..*",
      paramLabel = "[NAME=]HOST",
      description = "The members, as IP addresses or host names (prompted for if omitted).")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--witness",
      paramLabel = "[NAME=]HOST",
      description = "A member that votes and runs no PostgreSQL; may be repeated.")
  private List<String> witnesses = new ArrayList<>();

  @Option(
      names = "--clients",
      paramLabel = "NETWORK",
      description =
          "A network from which clients may log in to PostgreSQL, such as 10.1.0.0/16; may be"
              + " repeated (default: the subnets of each member).")
  private List<String> clients = new ArrayList<>();

  @Mixin private final ClusterOptions options = new ClusterOptions();
  @Mixin private final AdoptOptions adoption = new AdoptOptions();

  @Mixin private final FromBackupOptions fromBackup = new FromBackupOptions();
  @Mixin private final StandbyOptions standby = new StandbyOptions();

  @Option(
      names = "--dir",
      paramLabel = "DIRECTORY",
      description = "The directory to create (default: ./CLUSTER).")
  private Optional<Path> directory = Optional.empty();

  @Mixin private final ComposeProject.Options compose = new ComposeProject.Options();

  @Override
  public Integer call() {
    clients.forEach(InitCommand::requireNetwork);
    var prompt = new Prompt(spec.commandLine().getOut());
    var scope =
        Member.validName("cluster", name.orElseGet(() -> ask(prompt, "Cluster name", "main")));
    var written =
        hosts.isEmpty()
            ? List.of(
                ask(prompt, "Addresses of the members, separated by spaces", "").split("[\\s,]+"))
            : hosts;
    var members = Member.parseAll(written, witnesses);
    var project =
        compose.project(
            scope, members, options.withPgBouncer(), spec.commandLine().getParseResult());
    options.settleSecurity(adoption.isGiven() || fromBackup.isGiven());
    options.etcd().check(scope, members, options.isSecure());
    var origin =
        standby
            .origin(scope, members, spec.commandLine().getParseResult())
            .or(() -> adoption.origin(members, options, spec.commandLine().getParseResult()))
            .or(() -> fromBackup.origin(scope, members, clients, options))
            .orElseGet(
                () -> new DataOrigin.Empty(project.map(ComposeProject::membersPerHost).orElse(1)));
    var cluster = new NewCluster(scope, members, admitted(members), options, origin);
    origin.checkRepository(cluster.settings());
    PgBackRestSupport.of(cluster.settings())
        .ifPresent(it -> check(it, project.isPresent() ? List.of() : members));
    options.requireKeptBackupKey(members);
    options.etcd().requireUnusedName(scope).ifPresent(this::warn);
    var target = new ClusterDirectory(directory.orElse(Path.of(scope)));
    target.create(cluster, members, options);
    if (members.size() == 2 && !options.etcd().isGiven()) {
      warn(SettingsWarnings.TWO_MEMBERS);
    }
    if (options.etcd().isGiven()) {
      warn(
          "the members write to etcd every second, which fills its default quota of 2 GB within days unless etcd runs with %s. A full etcd allows no failover."
              .formatted(EtcdSpace.COMPACTION));
    }
    var steps =
        project.isPresent()
            ? project.get().write(target, options)
            : nextSteps(target, cluster, members);
    spec.commandLine().getOut().print(origin.summary() + commits(cluster) + steps);
    if (options.encryptsBackups()) {
      spec.commandLine()
          .getOut()
          .print(BackupKeyFile.advice(target.path().resolve(BackupKey.FILE)));
    }
    spec.commandLine().getOut().flush();
    // The adopted host is installed last. It is only a warning, because it may be prepared later.
    origin
        .adopted()
        .flatMap(it -> MemberInstall.refusal(target.folder(it)))
        .ifPresent(it ->
            warn(
                "install would fail on this host. Remove the cause before you install any member:\n"
                    + it.indent(2).stripTrailing()));
    return CommandLine.ExitCode.OK;
  }

  private static String commits(NewCluster cluster) {
    var policy = cluster.settings().synchronous();
    return policy.mode() == SyncMode.OFF || policy.nodeCount() == 1
        ? ""
        : "Each commit waits for %d standbys (synchronous_node_count), so that it survives as many failures at once.\n\n"
            .formatted(policy.nodeCount());
  }

  /** Only this host's pgBackRest is known, and only if a member will use it. */
  private void check(PgBackRestSupport support, List<Member> members) {
    var refusal = support.refusalWithoutData(Optional.empty());
    if (refusal.isPresent()
        && members.stream().anyMatch(it -> !it.isWitness() && HostAddresses.include(it.host()))) {
      throw new CliFailure(refusal.get());
    }
    support.requirement().ifPresent(this::warn);
  }

  private void warn(String text) {
    spec.commandLine().getErr().println("warning: " + text);
  }

  /**
   * The client addresses for {@code pg_hba.conf}. PgBouncer connects from each member's host; a
   * member given by host name is assumed to be on the same network.
   */
  private List<String> admitted(List<Member> members) {
    return Stream.concat(
            clients.isEmpty() && !adoption.isGiven() ? Stream.of(SAME_NETWORK) : clients.stream(),
            members.stream()
                .filter(it -> options.withPgBouncer() && !it.isWitness())
                .map(it -> it.address().isEmpty() ? SAME_NETWORK : NewCluster.hbaAddress(it)))
        .toList();
  }

  private static String ask(Prompt prompt, String question, String otherwise) {
    String answer;
    try {
      answer = prompt.text(question, otherwise);
    } catch (CliFailure _) {
      answer = "";
    }
    if (answer.isEmpty()) {
      throw new CliFailure(
          "the cluster name and the members are required: matriarch init CLUSTER HOST...");
    }
    return answer;
  }

  private static void requireNetwork(String text) {
    if (Subnet.parse(text, ListenAddress::literal).isEmpty() || text.matches(".*/0\\d+")) {
      throw new CliFailure(
          "--clients: \"%s\" is not a network. Use the form ADDRESS/BITS, such as 10.1.0.0/16."
              .formatted(text));
    }
  }

  private String nextSteps(ClusterDirectory target, NewCluster cluster, List<Member> members) {
    return """
    Wrote %s, with a folder for each member and one for the clients.

    1. Copy each member's folder to its host, where the package must be installed:
    %s
    2. On each host, as root (FOLDER is the copy; remove it afterwards):
         %s
    3. Watch the cluster start with "matriarch list" on any member, then connect:
         %s
    4. Install HAProxy on each application's host, which should not be a member. This
       replaces its configuration:
         scp -p %s/* HAPROXY_HOST:/etc/haproxy/
         ssh HAPROXY_HOST systemctl restart haproxy
    5. On any member, print the connection string for the application's driver:
         matriarch dsn --for libpq --route %s --dbname DATABASE

    The members must reach each other on the ports %d, 7400 and 8008.
    HAProxy must reach them on the ports %d%s and 8008.
    Clients may log in to PostgreSQL from %s.
    %sThe REST login is in each matriarch.yml.
    Keep %s private, and back it up: it is required to add members and to renew
    certificates, which expire in %d days.
    """
        .formatted(
            target.path(),
            members.stream()
                .map(it ->
                    "     scp -rp %s %s:"
                        .formatted(
                            ClusterDirectory.word(target.folder(it).path()),
                            it.isIpv6() ? "'[" + it.host() + "]'" : it.host()))
                .collect(Collectors.joining("\n")),
            hostSteps(),
            psql(target, cluster),
            ClusterDirectory.word(target.clients().path()),
            cluster.origin().acceptsWrites() ? "direct" : "read",
            cluster.origin().port(),
            cluster.origin().port(),
            options.withPgBouncer() ? ", 6432" : "",
            clientNetworks(cluster.origin()),
            notes(target, cluster.origin()),
            target.caKey(),
            Openssl.MEMBER_DAYS);
  }

  private static String psql(ClusterDirectory target, NewCluster cluster) {
    var hosts = cluster.withPostgres().map(Member::host).collect(Collectors.joining(","));
    var origin = cluster.origin();
    return origin.keepsSuperuserPassword()
        ? "psql 'host=%s port=%d user=ROLE target_session_attrs=%s'"
            .formatted(hosts, origin.port(), origin.acceptsWrites() ? "read-write" : "any")
        : "PGPASSFILE=%s psql 'host=%s user=%s target_session_attrs=read-write'"
            .formatted(ClusterDirectory.word(target.pgpass()), hosts, origin.superuser());
  }

  private String clientNetworks(DataOrigin origin) {
    if (origin.keepsClients()) {
      return Stream.concat(Stream.of("the same hosts as before"), clients.stream())
          .collect(Collectors.joining(", "));
    }
    return clients.isEmpty()
        ? "the members' subnets (see pg_hba in `matriarch show-config`)"
        : String.join(", ", clients);
  }

  private String hostSteps() {
    var packages =
        (options.withBackups() ? " pgbackrest" : "")
            + (options.withPgBouncer() ? " pgbouncer" : "");
    return "matriarch install --start FOLDER"
        + (packages.isEmpty()
            ? ""
            : "\n   Hosts with PostgreSQL first need these packages:" + packages);
  }

  private String notes(ClusterDirectory target, DataOrigin origin) {
    var notes = new StringBuilder();
    if (options.etcd().isGiven()) {
      notes.append(
          "Members must also reach etcd. Without it, the primary runs only while all members"
              + " respond.\n");
    }
    if (options.withPgBouncer()) {
      notes.append(
          "Use --route pooled only for applications that keep no state in their sessions.\n");
    }
    if (options.withPgBouncer() && !options.isSecure()) {
      notes.append(
          "PgBouncer accepts passwords from any address; restrict these ports with a firewall.\n");
    }
    if (options.withTls()) {
      notes.append("Clients verify the servers with %s.\n".formatted(target.caForClients()));
    }
    if (options.archives() && origin.acceptsWrites()) {
      notes.append(
          "The leader takes the first backup by itself; \"matriarch backup\" waits for it.\n");
    }
    return notes.toString();
  }
}
