package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.Door;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stopping a primary while a replication client has stopped reading. */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class DrainingStopTest {
  private static final Duration DRAIN = Duration.ofSeconds(1);

  /** What the checkpoint and the end of the processes may add, on a loaded machine. */
  private static final Duration ENOUGH = Duration.ofSeconds(10);

  private final PgFixture postgres;
  private final List<ProcessId> stopped = new ArrayList<>();
  private final List<Process> clients = new ArrayList<>();

  DrainingStopTest() throws IOException {
    postgres = new PgFixture();
  }

  @AfterEach
  void close() throws IOException {
    stopped.forEach(it -> it.signal(PosixCalls.SIGCONT));
    clients.forEach(Process::destroyForcibly);
    postgres.close();
  }

  @Test
  void aHealthyStandbyReceivesAllWalBeforeTheStop() throws Exception {
    var primary = postgres.primary("primary");
    var standby = postgres.standby("standby", primary);
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    assertThat(detail(stop(primary))).startsWith("stopped (fast)");
    assertThat(Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()")))
        .isGreaterThan(control(primary).checkpoint().lsn());
  }

  @Test
  void theShutdownIsReportedOnceAllWalIsWrittenAndSent() throws Exception {
    var primary = postgres.primary("primary");
    var standby = postgres.standby("standby", primary);
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    var told = new CompletableFuture<ControlData>();
    var stop = CompletableFuture.supplyAsync(() -> stop(primary, told::complete));
    var control = told.get(PgFixture.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    assertThat(control.state()).isEqualTo(ControlData.State.SHUT_DOWN);
    assertThat(Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()")))
        .isGreaterThan(control.checkpoint().lsn());
    assertThat(detail(stop.join())).startsWith("stopped (fast)");
    assertThat(control(primary)).isEqualTo(control);
  }

  @Test
  void theShutdownIsReportedOnceAllWalIsWrittenIfSendingIsNotAwaited() throws Exception {
    var primary = postgres.primary("primary");
    var standby = postgres.standby("standby", primary);
    freeze(standby.query("SELECT pid FROM pg_stat_wal_receiver"));
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    var told = new CompletableFuture<ControlData>();
    var stop = CompletableFuture.supplyAsync(() -> stop(primary, false, told::complete));
    told.get(PgFixture.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    assertThat(stop).as("the standby has not taken it").isNotDone();
    assertThat(detail(stop.join())).endsWith("had received all WAL");
  }

  /** The shutdown of a server that archives pads its WAL segment, which takes time to send. */
  @Test
  void aServerThatArchivesReportsItsShutdownOnceTheSuccessorHasAllWal() throws Exception {
    var primary = postgres.primary("primary");
    primary.stop();
    primary.configure("archive_mode = on", "archive_command = 'true'");
    primary.start();
    var standby = postgres.standby("standby", primary);
    freeze(standby.query("SELECT pid FROM pg_stat_wal_receiver"));
    primary.execute("CREATE TABLE t AS SELECT 1 AS x");
    var told = new CompletableFuture<ControlData>();
    var stop = CompletableFuture.supplyAsync(() -> stop(primary, false, told::complete));

    PgFixture.eventually(() -> control(primary).state() == ControlData.State.SHUT_DOWN);
    assertThat(told).as("the standby lacks the checkpoint").isNotDone();
    stopped.forEach(it -> it.signal(PosixCalls.SIGCONT));

    var control = told.get(PgFixture.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    assertThat(Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()")))
        .isGreaterThan(control.checkpoint().lsn());
    assertThat(detail(stop.join())).startsWith("stopped (fast)").doesNotContain("not every");
  }

  /** Otherwise the successor would try to reconnect, which would delay its promotion. */
  @Test
  void theSuccessorKeepsItsReplicationConnectionDuringTheShutdown() throws Exception {
    var primary = postgres.primary("primary");
    var standby = postgres.standby("standby", primary);
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    var stream = "SELECT pid::text FROM pg_stat_wal_receiver WHERE status = 'streaming'";
    var before = standby.query(stream);
    var postmaster = RunningPostmaster.find(primary.dataDir()).orElseThrow().process();
    var checkpoint = new HeldCheckpoint(primary);
    var during = new CompletableFuture<String>();
    var stop =
        CompletableFuture.supplyAsync(() ->
            stop(
                primary,
                false,
                control -> {
                  try {
                    PgFixture.eventually(() ->
                        Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()"))
                                .compareTo(control.checkpoint().lsn())
                            > 0);
                    during.complete(standby.query(stream));
                  } catch (Exception e) {
                    during.completeExceptionally(e);
                  }
                }));
    checkpoint.awaitOrder();
    checkpoint.showAsBegun();
    PgFixture.eventually(() -> PgFixture.isStopped(postmaster.pid()));
    checkpoint.goOn();
    assertThat(during.join()).isEqualTo(before);
    assertThat(detail(stop.join())).startsWith("stopped (fast)").doesNotContain("not every");
  }

  @Tag("timing")
  @Test
  void aHungWalReceiverDoesNotBlockTheStop() throws Exception {
    var primary = postgres.primary("primary");
    var standby = postgres.standby("standby", primary);
    freeze(standby.query("SELECT pid FROM pg_stat_wal_receiver"));
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    assertThat(stopsInTime(primary))
        .endsWith("not every standby or subscriber had received all WAL");
  }

  @Tag("timing")
  @ParameterizedTest(name = "update_process_title = {0}")
  @ValueSource(strings = {"on", "off"})
  void aHungWalReceiverWithALargeBacklogDoesNotBlockTheStop(String titles) throws Exception {
    var primary = postgres.primary("primary");
    primary.execute("ALTER SYSTEM SET update_process_title = " + titles);
    primary.query("SELECT pg_reload_conf()");
    var hangs = postgres.standby("hangs", primary);
    var takes = postgres.standby("takes", primary);
    freeze(hangs.query("SELECT pid FROM pg_stat_wal_receiver"));
    primary.execute(
        "CREATE TABLE t AS SELECT repeat(md5(x::text), 30) AS x FROM generate_series(1, 60000) x");
    assertThat(stopsInTime(primary))
        .endsWith("not every standby or subscriber had received all WAL");
    assertThat(Lsn.parse(takes.query("SELECT pg_last_wal_receive_lsn()")))
        .as("nobody has cut this one off")
        .isGreaterThan(control(primary).checkpoint().lsn());
  }

  @Tag("timing")
  @Test
  void aHungLogicalSubscriberDoesNotBlockTheStopWhileClientsTryToConnect() throws Exception {
    var primary = postgres.primary("primary");
    primary.stop();
    primary.configure("wal_level = logical");
    primary.start();
    primary.query("SELECT pg_create_logical_replication_slot('sub', 'test_decoding')::text");
    var takes = postgres.standby("takes", primary);
    freeze(Long.toString(subscriber(primary)));
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    try (var door = new Door(primary.endpoint())) {
      door.awaitKnock();
      assertThat(stopsInTime(primary))
          .endsWith("not every standby or subscriber had received all WAL");
    }
    assertThat(Lsn.parse(takes.query("SELECT pg_last_wal_receive_lsn()")))
        .as("nobody has cut this one off")
        .isGreaterThan(control(primary).checkpoint().lsn());
  }

  @ParameterizedTest(name = "update_process_title = {0}")
  @ValueSource(strings = {"on", "off"})
  void everyFastStopEndsCleanlyDespiteASilentConsumerAndNamesItsSlot(String titles)
      throws Exception {
    var primary = postgres.copy("primary");
    primary.configure(
        "wal_level = logical", "wal_sender_timeout = 0", "update_process_title = " + titles);
    primary.start();
    primary.query("SELECT pg_create_logical_replication_slot('sub', 'test_decoding')::text");
    var standby = postgres.standby("standby", primary);
    freeze(Long.toString(subscriber(primary)));
    primary.execute("CREATE TABLE t AS SELECT 1 AS x");

    var stop = new PgStop(primary.dataDir(), PgStop.Mode.FAST, PgFixture.PATIENCE);
    assertThat(detail(stop.run(primary.status().slots(), PgStop.DRAIN)))
        .endsWith("blocked by slot sub");
    assertThat(control(primary).state()).isEqualTo(ControlData.State.SHUT_DOWN);
    assertThat(Lsn.parse(standby.query("SELECT pg_last_wal_receive_lsn()")))
        .isGreaterThan(control(primary).checkpoint().lsn());
  }

  /**
   * PostgreSQL waits a minute for such a client's startup packet, although it would refuse the
   * connection.
   */
  @Tag("timing")
  @Test
  void clientsThatTryToConnectDoNotBlockTheStop() throws Exception {
    var primary = postgres.primary("primary");
    primary.execute("CREATE TABLE t AS SELECT generate_series(1, 10000) AS x");
    var began = System.nanoTime();
    try (var door = new Door(primary.endpoint())) {
      door.awaitKnock();
      assertThat(detail(stop(primary))).startsWith("stopped (fast)");
    }
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(ENOUGH);
    assertThat(control(primary).state()).isEqualTo(ControlData.State.SHUT_DOWN);
  }

  /**
   * The shutdown checkpoint of a small server takes two milliseconds, and may be over before anyone
   * has seen that it runs. This one takes as long as the test likes.
   */
  private final class HeldCheckpoint {
    /** The value in PostgreSQL's enum DBState. */
    private static final int SHUTTING_DOWN = 3;

    private static final int STATE_AT = 16;

    /** SIGUSR2 up to PostgreSQL 17, then SIGINT. */
    private static final long ORDERS = 1L << 11 | 1L << 1;

    private final ProcessId checkpointer;
    private final Path controlFile;

    HeldCheckpoint(PgFixture.Node primary) throws Exception {
      var pid =
          primary.query(
              "SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
      freeze(pid);
      checkpointer = ProcessId.of(Integer.parseInt(pid)).orElseThrow();
      controlFile = primary.dataDir().resolve("global/pg_control");
    }

    /** Waits until the postmaster has requested the shutdown checkpoint. */
    void awaitOrder() throws Exception {
      var status = Path.of("/proc", Integer.toString(checkpointer.pid()), "status");
      PgFixture.eventually(() ->
          Files.readAllLines(status).stream()
              .filter(line -> line.startsWith("ShdPnd:"))
              .map(line -> line.substring(line.indexOf(':') + 1).strip())
              .anyMatch(mask -> (Long.parseUnsignedLong(mask, 16) & ORDERS) != 0));
    }

    /**
     * Sets the control file's state, as the checkpointer does before its first page. It never reads
     * the file.
     */
    void showAsBegun() throws IOException {
      var content = Files.readAllBytes(controlFile);
      var bytes = ByteBuffer.wrap(content).order(ByteOrder.nativeOrder());
      var checksumAt =
          IntStream.range(STATE_AT, content.length - Integer.BYTES)
              .filter(at -> bytes.getInt(at) == checksum(content, at))
              .findFirst()
              .orElseThrow();
      bytes.putInt(STATE_AT, SHUTTING_DOWN).putInt(checksumAt, checksum(content, checksumAt));
      Files.write(controlFile, content, StandardOpenOption.WRITE);
    }

    void goOn() {
      checkpointer.signal(PosixCalls.SIGCONT);
    }

    private static int checksum(byte[] content, int length) {
      var checksum = new CRC32C();
      checksum.update(content, 0, length);
      return (int) checksum.getValue();
    }
  }

  private long subscriber(PgFixture.Node primary) throws Exception {
    var builder =
        new ProcessBuilder(
                PgFixture.BIN.resolve("pg_recvlogical").toString(),
                "--dbname=host=127.0.0.1 port=%d user=postgres dbname=postgres"
                    .formatted(primary.port()),
                "--slot=sub",
                "--start",
                "--file=-")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("PGPASSWORD", PgFixture.SUPERUSER.password().orElseThrow());
    var process = builder.start();
    clients.add(process);
    PgFixture.eventually(() ->
        primary
            .query("SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'sub' AND active")
            .equals("1"));
    return process.pid();
  }

  private void freeze(String pid) {
    var process = ProcessId.of(Integer.parseInt(pid)).orElseThrow();
    stopped.add(process);
    process.signal(PosixCalls.SIGSTOP);
  }

  /** Stops the primary, checks the duration and the result, and returns the stop's message. */
  private static String stopsInTime(PgFixture.Node primary) {
    var began = System.nanoTime();
    var detail = detail(stop(primary));
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isBetween(DRAIN, DRAIN.plus(ENOUGH));
    assertThat(control(primary).state()).isEqualTo(ControlData.State.SHUT_DOWN);
    assertThat(RunningPostmaster.in(primary.dataDir())).isEmpty();
    return detail;
  }

  private static Outcome stop(PgFixture.Node primary) {
    return stop(primary, _ -> {});
  }

  private static Outcome stop(PgFixture.Node primary, Consumer<ControlData> written) {
    return stop(primary, true, written);
  }

  private static Outcome stop(PgFixture.Node primary, boolean sent, Consumer<ControlData> written) {
    return new DrainingStop(
            primary.dataDir(),
            new DrainingStop.Senders(DRAIN, List.of(), Set.of(), Set.of()),
            PgFixture.PATIENCE,
            () -> Optional.of(control(primary).state()),
            sent,
            written)
        .run();
  }

  private static String detail(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
    return ((Outcome.Done) outcome).detail();
  }

  private static ControlData control(PgFixture.Node primary) {
    var binaries = TestPrograms.BINARIES;
    return switch (ControlData.read(binaries, OsUser.of(primary.dataDir()), primary.dataDir())) {
      case ControlData.Reading.Read(var data) -> data;
      case ControlData.Reading.Unreadable(var reason) -> throw new AssertionError(reason);
    };
  }
}
