package dev.matriarch.multijvm.store;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * A member that Patroni manages. It has the same directory layout as a Matriarch node, so one can
 * replace the other.
 */
public final class PatroniMember {
  /** Patroni raises a lower {@code ttl} to this value, except in older versions such as 3.0. */
  public static final Duration TTL_MIN = Duration.ofSeconds(20);

  /**
   * The system property that names a directory with Patroni's source, instead of Debian's newest.
   */
  public static final String SOURCE = "tests.patroni";

  private final String name;
  private final Place place;
  private final HostProgram program;

  private PatroniMember(String name, Place place, HostProgram program) {
    this.name = name;
    this.place = place;
    this.program = program;
  }

  /** The path of {@code patroni} or {@code patronictl}. */
  public static String program(String name) {
    return Unpacked.path("patroni", System.getProperty(SOURCE, "newest")).resolve(name).toString();
  }

  /** Whether Patroni is installed. Every version that runs here uses its Python libraries. */
  public static boolean isPossible() {
    return HostProgram.isInstalled("patroni");
  }

  /** The version of Patroni, such as {@code 4.1.4}. */
  public static String version() {
    return OsProcess.require(List.of(program("patroni"), "--version"))
        .strip()
        .replaceFirst("(?s).* ", "");
  }

  /** Older versions take {@code synchronous_mode: quorum} for asynchronous replication. */
  public static boolean hasQuorumMode() {
    return major() >= 4;
  }

  public static int major() {
    return Integer.parseInt(version().replaceFirst("[.].*", ""));
  }

  /**
   * Creates a member without starting it.
   *
   * @param folder the cluster's directory, in which the member's is created if necessary
   * @param yaml its {@code patroni.yml}, for example from {@link #file}
   */
  public static PatroniMember with(String name, Place place, Path folder, String yaml) {
    var home = folder.resolve(name);
    var file = folder.resolve(name + ".patroni.yml");
    try {
      Files.createDirectories(home);
      Files.writeString(file, yaml);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    OsProcess.require(List.of("chown", "postgres:postgres", home.toString(), file.toString()));
    var command =
        List.of(
            "setpriv",
            "--reuid=postgres",
            "--regid=postgres",
            "--init-groups",
            program("patroni"),
            file.toString());
    return new PatroniMember(
        name, place, new HostProgram(place, command, folder.resolve(name + ".patroni.log")));
  }

  /**
   * A {@code patroni.yml} of the cluster {@code trial}.
   *
   * @param folder as for {@link #with}
   * @param etcd {@link EtcdServers#hosts}
   */
  public static String file(
      String name, Place place, Path folder, String etcd, ClusterSettings settings) {
    return """
    scope: trial
    name: %s
    restapi:
      listen: %s
      connect_address: %s
    etcd3:
      hosts: '%s'
    bootstrap:
      dcs:
    %s
      initdb:
        - encoding: UTF8
        - data-checksums
    """
            .formatted(
                name, place.rest(), place.rest(), etcd, settings.text().indent(4).stripTrailing())
        + NodeFile.trustingClients(NodeFile.postgresql(folder.resolve(name), place));
  }

  public String name() {
    return name;
  }

  public Place place() {
    return place;
  }

  public Rest rest() {
    return new Rest(place);
  }

  public void start() {
    program.start();
  }

  /** Stops Patroni cleanly: it stops PostgreSQL, and a leader releases its key. */
  public void stop() {
    program.end("TERM", Duration.ofSeconds(60));
  }

  /** Whether Patroni runs. */
  boolean isAlive() {
    return program.isAlive();
  }

  /** Kills only Patroni; PostgreSQL keeps running. */
  public void killPatroni() {
    program.end("KILL", Duration.ofSeconds(10));
  }

  /** Connects to its PostgreSQL as superuser, as a program on its host. */
  public Connection connect() throws SQLException {
    return place.connect(place.namespace());
  }

  /** The tail of the output of Patroni and PostgreSQL. */
  public String log() {
    return program.log();
  }

  @Override
  public String toString() {
    return name;
  }
}
