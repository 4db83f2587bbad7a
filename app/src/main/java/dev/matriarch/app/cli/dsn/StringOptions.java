package dev.matriarch.app.cli.dsn;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.yaml.ListenAddress;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options of {@code dsn} that describe an application's connection string. */
final class StringOptions {
  @Option(
      names = "--for",
      paramLabel = "DRIVER",
      description = "Print the string for an application: ${COMPLETION-CANDIDATES}.")
  Optional<Driver> driver = Optional.empty();

  @Option(
      names = "--route",
      paramLabel = "ROUTE",
      description =
          "Required with --for: direct (recommended), read or pooled, which are HAProxy's ports;"
              + " virtual-ip; or host-list.")
  Optional<Route> route = Optional.empty();

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = "HAProxy's host (default: 127.0.0.1), or the virtual IP address.")
  private Optional<String> host = Optional.empty();

  @Option(
      names = "--pgbouncer",
      paramLabel = "PORT",
      description = "With --route host-list: list the members' PgBouncers on this port.")
  Optional<Integer> pgbouncer = Optional.empty();

  @Option(
      names = "--dbname",
      paramLabel = "NAME",
      description = "The database (default: the user's name).")
  Optional<String> database = Optional.empty();

  @Option(names = "--user", paramLabel = "NAME", description = "The application's role.")
  Optional<String> user = Optional.empty();

  @Option(
      names = "--sslrootcert",
      paramLabel = "PATH",
      description =
          "The cluster's CA on the application's host (default with HAProxy: /etc/haproxy/ca.crt).")
  Optional<String> sslrootcert = Optional.empty();

  /** An IPv6 address is returned without brackets. */
  Optional<String> host() {
    return host.map(it -> it.replaceFirst("^\\[(.*:.*)]$", "$1"));
  }

  boolean listsHosts() {
    return route.equals(Optional.of(Route.HOST_LIST));
  }

  void check() {
    if (driver.isEmpty()
        && Stream.of(route, host, pgbouncer, database, user, sslrootcert)
            .anyMatch(Optional::isPresent)) {
      throw new CliFailure(
          "--route, --host, --pgbouncer, --dbname, --user and --sslrootcert require --for DRIVER");
    }
    if (driver.isPresent() && route.isEmpty()) {
      throw new CliFailure(
          "--for requires --route. Use --route direct for the primary through HAProxy, or --route"
              + " host-list for a list of all members.");
    }
    if (pgbouncer.isPresent() && !listsHosts()) {
      throw new CliFailure("--pgbouncer requires --route host-list");
    }
    if (host.isPresent() && listsHosts()) {
      throw new CliFailure("--host and --route host-list cannot be used together");
    }
    if (pgbouncer.filter(it -> it < 1 || it > 65_535).isPresent()) {
      throw new CliFailure("--pgbouncer must be a port from 1 to 65535");
    }
    if (host().filter(it -> !isHost(it)).isPresent()) {
      throw new CliFailure("--host must be one host name or IP address, without a port");
    }
    database.ifPresent(it -> checkText("--dbname", it));
    user.ifPresent(it -> checkText("--user", it));
    sslrootcert.ifPresent(it -> checkText("--sslrootcert", it));
  }

  private static boolean isHost(String text) {
    return text.matches("\\w[\\w.-]*") || ListenAddress.literal(text).isPresent();
  }

  private static void checkText(String option, String value) {
    if (value.isEmpty()) {
      throw new CliFailure(option + " must not be empty");
    }
    // Java puts this character in the place of bytes that the locale cannot decode.
    if (value.indexOf(0xFFFD) >= 0) {
      throw new CliFailure(
          "could not decode %s in the current locale. Set LC_ALL=C.UTF-8.".formatted(option));
    }
  }
}
