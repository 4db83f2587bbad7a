package dev.matriarch.app.setup.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.container.ImageDefaults;
import dev.matriarch.app.setup.host.HostAddresses;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The shipped HAProxy configuration, with these servers in place of the example's. */
public record HaproxyConfiguration(List<Server> servers) {
  private static final Pattern SERVERS = Pattern.compile("(.*node1.*\n)(.*node[23].*\n)*");
  private static final Pattern SOCKET_PORT = Pattern.compile("(?<=[.]s[.]PGSQL[.])\\d{1,5}$");
  private static final Pattern WORD = Pattern.compile("[\\w.:-]+");

  /** A member with PostgreSQL, and the REST API that answers its health checks. */
  public record Server(String name, Endpoint postgres, Endpoint api, boolean usesHttps) {
    public Server {
      for (var word : List.of(name, postgres.host(), api.host())) {
        if (!WORD.matcher(word).matches()) {
          throw new CliFailure(
              "\"%s\" cannot be used in haproxy.cfg, which allows letters, digits and . : - _"
                  .formatted(word));
        }
      }
    }

    /** Empty for a witness. The member's API URL must be known. */
    public static Optional<Server> of(ClusterReport.Member member) {
      var url = member.apiUrl().orElseThrow();
      var api = Connection.endpoint(Connection.address(url));
      return member
          .postgres()
          .map(it -> new Server(member.name(), it, api, url.startsWith("https:")));
    }

    private String line(String example, Optional<Integer> port) {
      var address = new Endpoint(postgres.host(), port.orElse(postgres.port()));
      var check =
          "check port "
              + api.port()
              + (api.host().equals(postgres.host()) ? "" : " addr " + api.format())
              + (usesHttps ? " check-ssl verify none" : "");
      return example
          .replace("node1", name)
          .replaceFirst("10.0.0.1:\\d+", address.format())
          .replace("check port 8008", check);
    }
  }

  /** The port in the name of the first {@code pgbouncer.socket} of this dynamic configuration. */
  public static Optional<Integer> pgBouncerPort(JsonNode configuration) {
    var sockets = configuration.at("/pgbouncer/socket");
    var port = SOCKET_PORT.matcher((sockets.isArray() ? sockets.path(0) : sockets).asText());
    return port.find() ? Optional.of(Integer.valueOf(port.group())) : Optional.empty();
  }

  /** A socket that only the members' files name is not reported, so this is the usual port. */
  public static Optional<Integer> assumedPgBouncerPort(List<ClusterReport.Member> members) {
    return members.stream().allMatch(it -> it.pgbouncer().orElse(List.of()).isEmpty())
        ? Optional.empty()
        : Optional.of(6432);
  }

  /** With a section for the members' PgBouncers, if their port is given. */
  public String text(Optional<Integer> pgBouncerPort, HaproxyBind bind) {
    var main =
        adapted("haproxy/haproxy.cfg", Optional.empty())
            .replaceFirst("(?m)^# Replace the addresses with those of your members. ", "# ");
    if (areNamesInDns(Path.of("/etc/hosts"), HaproxyConfiguration::resolves)) {
      main = followingDns(main);
    }
    var pooled =
        pgBouncerPort.isEmpty()
            ? ""
            : adapted("haproxy/pgbouncer.cfg", pgBouncerPort)
                .replaceFirst(" Append this file .*", "");
    return bind.applyTo(main + pooled);
  }

  /** Whether this runs in a Compose project, where HAProxy is a service beside the members. */
  boolean isInComposeProject() {
    return Files.exists(Path.of(ImageDefaults.BOOTSTRAP_COMMAND))
        && servers.stream().allMatch(it -> it.name().equalsIgnoreCase(it.postgres().host()));
  }

  private static boolean resolves(String name) {
    try {
      return InetAddress.getAllByName(name).length > 0;
    } catch (UnknownHostException _) {
      return false;
    }
  }

  /** HAProxy's own resolver uses neither search domains nor the hosts file. */
  boolean areNamesInDns(Path hostsFile, Predicate<String> resolves) {
    var names =
        servers.stream()
            .map(it -> it.postgres().host().toLowerCase(Locale.ROOT))
            .filter(it -> ListenAddress.literal(it).isEmpty())
            .toList();
    // The addresses of its services change.
    if (isInComposeProject()) {
      return true;
    }
    if (names.isEmpty() || !names.stream().allMatch(it -> it.contains("."))) {
      return false;
    }
    // A final dot turns off the search domains.
    if (names.stream()
        .anyMatch(it -> !it.endsWith(".") && resolves.test(it) && !resolves.test(it + "."))) {
      return false;
    }
    try {
      var entries = Files.readString(hostsFile).toLowerCase(Locale.ROOT).replaceAll("#.*", "");
      var lines =
          entries
              .lines()
              .map(it -> List.of(it.strip().split("\\s+", -1)))
              .filter(it -> !Collections.disjoint(it, names))
              .toList();
      // Installers add a host's own name, which says nothing about DNS.
      return !lines.stream().flatMap(List::stream).toList().containsAll(names)
          && lines.stream().allMatch(it -> HostAddresses.include(it.getFirst()));
    } catch (IOException _) {
      return Files.notExists(hostsFile);
    }
  }

  /** Makes HAProxy start although a name is unknown, and notice new addresses. */
  public static String followingDns(String configuration) {
    if (configuration.contains("\nresolvers dns\n")) {
      return configuration;
    }
    return configuration.replaceFirst(
        "(?m)^defaults\n",
        """
        # Asks the name servers directly. If the members' names are only in /etc/hosts, remove this section and the next "default-server".
        resolvers dns
            parse-resolv-conf
            hold valid 1s
            # Keeps the addresses during a DNS outage.
            hold timeout 7d
            hold refused 7d
            hold other 7d

        defaults
            default-server resolvers dns init-addr libc,none resolve-prefer ipv4 resolve-opts allow-dup-ip
        """);
  }

  private String adapted(String file, Optional<Integer> port) {
    return SERVERS
        .matcher(NewCluster.shipped(file))
        .replaceAll(example ->
            Matcher.quoteReplacement(
                servers.stream()
                    .map(it -> it.line(example.group(1), port))
                    .collect(Collectors.joining())));
  }
}
