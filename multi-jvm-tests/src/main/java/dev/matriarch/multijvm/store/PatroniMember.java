package dev.matriarch.multijvm.store;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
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
 * A PostgreSQL that Patroni runs. Its data are in a folder of its own, as those of a node with an
 * agent are: one can take the place of the other.
 */
public final class PatroniMember {
  /** Lower ones are raised by Patroni itself, but for older versions such as 3.0. */
  public static final Duration TTL_MIN = Duration.ofSeconds(20);

  private final String name;
  private final Place place;
  private final HostProgram program;

  private PatroniMember(String name, Place place, HostProgram program) {
    this.name = name;
    this.place = place;
    this.program = program;
  }

  /** Whether there is a Patroni on this machine. */
  public static boolean isPossible() {
    return HostProgram.isInstalled("patroni");
  }

  /** The version of the installed Patroni, such as {@code 4.1.4}. */
  public static String version() {
    return OsProcess.require(List.of("patroni", "--version")).strip().replaceFirst("(?s).* ", "");
  }

  /** Older versions take {@code synchronous_mode: quorum} for asynchronous replication. */
  public static boolean hasQuorumMode() {
    return Integer.parseInt(version().replaceFirst("[.].*", "")) >= 4;
  }

  /**
   * A member, not started.
   *
   * @param folder of the cluster: the member's own one is made in it if there is none
   * @param yaml its {@code patroni.yml}, for example {@link #file}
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
            "patroni",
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

  /** In order: it stops PostgreSQL, and a leader gives its key back. */
  public void stop() {
    program.end("TERM", Duration.ofSeconds(60));
  }

  /** Whether Patroni runs. */
  boolean isAlive() {
    return program.isAlive();
  }

  /** Patroni alone; its PostgreSQL stays. */
  public void killPatroni() {
    program.end("KILL", Duration.ofSeconds(10));
  }

  /** Connects to its PostgreSQL as superuser, as a program on its host. */
  public Connection connect() throws SQLException {
    return place.connect(place.namespace());
  }

  /** The end of what Patroni has printed, and PostgreSQL with it. */
  public String log() {
    return program.log();
  }

  @Override
  public String toString() {
    return name;
  }
}
