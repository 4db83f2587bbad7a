package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.guardian.GuardianHome;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.KernelMemory;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** A real server in a directory of its own; nothing of it is left after {@link #close}. */
public final class TestInstance implements TestServer, AutoCloseable {
  public static final PgBinaries BINARIES = TestPrograms.BINARIES;

  public static final Path GUARDIAN =
      Path.of("../deploy/src/main/dist/libexec/guardian").toAbsolutePath().normalize();
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  public final Path root;
  public final Path dataDir;
  public final OsUser user;
  public final GuardianHome home;
  public final int port;
  private final SortedMap<String, String> parameters = new TreeMap<>();

  private TestInstance(Path root) throws IOException {
    this.root = root;
    // PostgreSQL's user has to get through to its own directory.
    run(Optional.empty(), "chmod", "755", root.toString());
    dataDir = root.resolve("data");
    user = OsUser.of(dataDir);
    home = new GuardianHome(GUARDIAN, root.resolve("control"), dataDir);
    port = FreePorts.next();
    parameters.putAll(
        Map.of(
            "listen_addresses", "127.0.0.1",
            "port", Integer.toString(port),
            "unix_socket_directories", "",
            "fsync", "off"));
  }

  /** A new cluster, configured as a primary, not started. */
  public static TestInstance create() throws IOException {
    return in(TestPlace.directory("matriarch-postgres"));
  }

  /** As {@link #create()}, with all its files in a directory that exists. */
  public static TestInstance in(Path root) throws IOException {
    var instance = new TestInstance(root);
    run(
        Optional.empty(),
        "cp",
        "-a",
        PgTemplate.small().dataDir().toString(),
        instance.dataDir.toString());
    instance.configure(new PgConf.ServerRole.Primary());
    return instance;
  }

  public PgConf conf() {
    return new PgConf(dataDir, BINARIES.version());
  }

  public boolean configure(PgConf.ServerRole role) {
    return switch (conf().write(parameters, role)) {
      case PgConf.Result.Written(var changed) -> changed;
      case PgConf.Result.NotWritten(var reason) -> throw new AssertionError(reason);
    };
  }

  public boolean configure(String name, String value) {
    parameters.put(name, value);
    return configure(new PgConf.ServerRole.Primary());
  }

  public PgStart start() {
    return new PgStart(home, BINARIES, user, new TreeMap<>());
  }

  public Guardian primary(long deadlineBootMillis) {
    return ready(start().asPrimary(deadlineBootMillis));
  }

  public Guardian primary() {
    return primary(in(Duration.ofHours(1)));
  }

  public Guardian standby() {
    configure(
        new PgConf.ServerRole.StandbyOf(Optional.empty(), Optional.empty(), RestoreLimit.NONE));
    return ready(start().asStandby());
  }

  public Guardian ready(Guardian.Start started) {
    var guardian = watching(started);
    assertThat(start().awaitReady(guardian, TIMEOUT)).isEqualTo(new PgStart.Readiness.Accepting());
    return guardian;
  }

  public static Guardian watching(Guardian.Start started) {
    return switch (started) {
      case Guardian.Start.Watching(var guardian) -> guardian;
      case Guardian.Start.NotStarted(var reason) -> throw new AssertionError(reason);
    };
  }

  public static String reasonOf(Guardian.Start started) {
    return switch (started) {
      case Guardian.Start.Watching(var guardian) ->
          throw new AssertionError("started " + guardian.postmaster());
      case Guardian.Start.NotStarted(var reason) -> reason;
    };
  }

  public Outcome stop(PgStop.Mode mode) {
    return new PgStop(dataDir, mode, TIMEOUT).run();
  }

  public ControlData control() {
    return switch (ControlData.read(BINARIES, user, dataDir)) {
      case ControlData.Reading.Read(var data) -> data;
      case ControlData.Reading.Unreadable(var reason) -> throw new AssertionError(reason);
    };
  }

  @Override
  public Connection connect() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/postgres?user=postgres&connectTimeout=5&socketTimeout=60"
            .formatted(port));
  }

  public static long in(Duration duration) {
    return HostClock.bootMillis() + duration.toMillis();
  }

  /** When the postmaster ended, by the host's clock. */
  public static long endOf(Guardian guardian) throws InterruptedException {
    assertThat(ProcessExit.await(guardian.postmasterExit(), TIMEOUT)).isTrue();
    return HostClock.bootMillis();
  }

  /** Watches the postmaster for a while; true if it is still there then. */
  public static boolean survives(Guardian guardian, Duration duration) throws InterruptedException {
    return !ProcessExit.await(guardian.postmasterExit(), duration);
  }

  public static void awaitEnd(ProcessId process) throws InterruptedException {
    assertThat(ProcessExit.await(process, TIMEOUT)).isTrue();
  }

  @Override
  public void close() throws IOException {
    var guardian = Guardian.find(home.controlDir());
    new PgStop(dataDir, PgStop.Mode.IMMEDIATE, Duration.ofSeconds(2)).run();
    guardian.ifPresent(g -> {
      g.close();
      g.process().signal(PosixCalls.SIGCONT);
      g.process().signal(PosixCalls.SIGKILL);
    });
    KernelMemory.release(dataDir);
    run(Optional.empty(), "rm", "-rf", root.toString());
  }

  public static String run(Optional<String> user, String... argv) {
    return switch (PgCommand.of(user, List.of(argv)).runToSuccess(TIMEOUT)) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) -> throw new AssertionError(reason);
    };
  }
}
