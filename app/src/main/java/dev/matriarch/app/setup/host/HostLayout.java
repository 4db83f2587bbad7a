package dev.matriarch.app.setup.host;

import dev.matriarch.config.yaml.YamlText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** How a family of Linux distributions packages PostgreSQL and the programs around it. */
public enum HostLayout {
  /** Also assumed for unknown distributions. The shipped examples have its paths. */
  DEBIAN("/var/lib/postgresql"),
  RED_HAT("/var/lib/pgsql");

  private static final Pattern RED_HAT_ID =
      Pattern.compile("(?m)^ID(_LIKE)?=.*\\b(rhel|fedora|centos)\\b");

  /** The home directory of the user postgres. */
  private final String home;

  HostLayout(String home) {
    this.home = home;
  }

  public static HostLayout ofThisHost() {
    try {
      return of(Files.readString(Path.of("/etc/os-release")));
    } catch (IOException _) {
      return DEBIAN;
    }
  }

  static HostLayout of(String osRelease) {
    return RED_HAT_ID.matcher(osRelease).find() ? RED_HAT : DEBIAN;
  }

  /** The name of the package with this major version of the PostgreSQL server. */
  public String serverPackage(int major) {
    return this == RED_HAT ? "postgresql%d-server".formatted(major) : "postgresql-" + major;
  }

  public String dataDirectory() {
    return home + "/matriarch";
  }

  /** The user of the packaged {@code pgbouncer.service}. */
  public String pgBouncerUser() {
    return this == RED_HAT ? "pgbouncer" : "postgres";
  }

  /** Red Hat systems have no /var/log/postgresql, so PgBouncer logs to the journal there. */
  public String withPgBouncerLog(String configuration) {
    return this == RED_HAT
        ? configuration.replaceFirst("(?m)^logfile = /var/log/postgresql/.*\n", "")
        : configuration;
  }

  /**
   * Replaces another layout's default data directory in a member's configuration. It stays if its
   * parent exists on this host, because the operator may have put a volume or data there.
   */
  public String withDataDirectory(String configuration, Predicate<Path> exists) {
    var foreign =
        Stream.of(values())
            .filter(it -> !exists.test(Path.of(it.home)))
            .map(HostLayout::dataDirectory)
            .toList();
    return new YamlText(configuration)
        .rewriting(it ->
            it.path().equals("postgresql.data_dir") && foreign.contains(it.text())
                ? it.written().replace(it.text(), dataDirectory())
                : it.written())
        .text();
  }
}
