package dev.matriarch.app.setup.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.container.ImageDefaults;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.cluster.HaproxyBind;
import dev.matriarch.app.setup.cluster.HaproxyConfiguration;
import dev.matriarch.app.setup.cluster.HaproxyConfiguration.Server;
import dev.matriarch.app.setup.compose.ComposeFile;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What a change of the members means for the clients: rewrites HAProxy's file in their folder, and
 * says how to put it into effect.
 *
 * @param directory the one that {@code init} has written, which need not exist
 * @param cluster as it was before the change
 * @param members the addresses of the agents after the change
 */
public record ClientUpdate(
    Path directory,
    ClusterReport cluster,
    Optional<Integer> pgBouncerPort,
    Kind kind,
    String changed,
    Map<String, Endpoint> members) {

  /** Reads the cluster, which must not have changed yet. */
  public static ClientUpdate before(
      Kind kind,
      String changed,
      Map<String, Endpoint> members,
      AgentClient agents,
      Path directory) {
    var cluster = agents.cluster();
    var port =
        agents
            .config()
            .flatMap(HaproxyConfiguration::pgBouncerPort)
            .or(() -> HaproxyConfiguration.assumedPgBouncerPort(cluster.members()));
    return new ClientUpdate(directory, cluster, port, kind, changed, members);
  }

  /** The cluster has already changed, so a file that cannot be rewritten is only a warning. */
  public void run(PrintWriter out, PrintWriter err) {
    var clients = new ClusterDirectory(directory).clients();
    var copy = Optional.<String>empty();
    try {
      copy = clients.exists() ? Optional.of(rewrite(clients.haproxy())) : copy;
    } catch (CliFailure e) {
      err.println("warning: %s is outdated: %s".formatted(clients.haproxy(), e.getMessage()));
    }
    if (isComposeProject()) {
      out.println(
          copy.isPresent()
              ? "Updated %s. Reload HAProxy, which ends its sessions:".formatted(clients.haproxy())
              : """
              When all members are running, update HAProxy. The reload ends its sessions:
                docker compose exec -T MEMBER matriarch print-config haproxy >haproxy.cfg\
              """);
      out.println("  docker compose exec haproxy sh -c 'kill -USR2 1'");
      return;
    }
    out.println(
        copy.orElse(
            """
            When all members are running, update each HAProxy. The reload ends its sessions.
            ADDRESS is where it listens: 127.0.0.1 beside the application, 0.0.0.0 on a load balancer.
              matriarch print-config haproxy --haproxy-bind ADDRESS >haproxy.cfg && scp -p haproxy.cfg HAPROXY_HOST:/etc/haproxy/\
            """));
    out.println("  ssh HAPROXY_HOST systemctl reload haproxy");
    out.println(
        "Also update monitoring and any host lists: see `matriarch print-config prometheus` and"
            + " `matriarch dsn`.");
  }

  /**
   * Whether HAProxy is a service beside the members. "docker compose exec" has not mounted the
   * directory.
   */
  private boolean isComposeProject() {
    return Files.exists(directory.resolve(ComposeFile.NAME))
        || (Files.exists(Path.of(ImageDefaults.BOOTSTRAP_COMMAND))
            && members.entrySet().stream()
                .allMatch(it -> it.getKey().equals(it.getValue().host())));
  }

  private String rewrite(Path file) {
    requireOwnDirectory();
    var servers = servers();
    var bind = HaproxyBind.in(PrivateFiles.read(file));
    new PrivateFiles()
        .put(file, new HaproxyConfiguration(servers).text(pgBouncerPort, bind))
        .write();
    return """
    Wrote %s for %s. Copy it to each HAProxy. The reload ends its sessions:
      scp -p %s HAPROXY_HOST:/etc/haproxy/\
    """
        .formatted(
            file,
            servers.stream().map(Server::name).collect(Collectors.joining(", ")),
            ClusterDirectory.word(file));
  }

  private void requireOwnDirectory() {
    var scopes =
        new ClusterDirectory(directory)
            .members().stream()
                .flatMap(it -> written(it.name()).flatMap(file -> file.textAt("scope")).stream())
                .toList();
    if (!scopes.isEmpty() && !scopes.contains(cluster.scope())) {
      throw new CliFailure("%s belongs to cluster %s.".formatted(directory, scopes.getFirst()));
    }
  }

  /** With etcd, only the report has members that are down. */
  private List<Server> servers() {
    var names = new TreeSet<>(members.keySet());
    cluster.members().forEach(it -> names.add(it.name()));
    if (kind == Kind.REMOVE) {
      names.remove(changed);
    }
    return names.stream().flatMap(it -> server(it).stream()).toList();
  }

  /** Empty for a witness. */
  private Optional<Server> server(String name) {
    var reported = cluster.member(name).filter(it -> it.knownApiUrl().isPresent());
    var isChanged = name.equals(changed);
    if (reported.isPresent() && !isChanged) {
      return Server.of(reported.get());
    }
    var agent = Optional.ofNullable(members.get(name)).orElseThrow(() -> unknown(name));
    var before =
        reported.isPresent() && kind == Kind.SET_ADDRESS
            ? Server.of(reported.get())
            : configured(name);
    return before.map(it ->
        new Server(
            name,
            new Endpoint(agent.host(), it.postgres().port()),
            new Endpoint(agent.host(), it.api().port()),
            it.usesHttps()));
  }

  /** A member that has not run yet is known only from its folder. */
  private Optional<Server> configured(String name) {
    var file = written(name).orElseThrow(() -> unknown(name));
    return address(file, "postgresql", 5432)
        .map(it ->
            new Server(
                name,
                it,
                address(file, "restapi", 8008).orElseThrow(() -> unknown(name)),
                file.textAt("restapi.certfile").isPresent()));
  }

  private static Optional<Endpoint> address(Section file, String section, int defaultPort) {
    return file.textAt(section + ".connect_address")
        .flatMap(it -> ListenAddress.parse(it, defaultPort))
        .flatMap(ListenAddress::endpoint);
  }

  private Optional<Section> written(String name) {
    return new MemberFolder(directory.resolve(name)).configuration();
  }

  private static CliFailure unknown(String name) {
    return new CliFailure("%s is unreachable and its address is unknown.".formatted(name));
  }
}
