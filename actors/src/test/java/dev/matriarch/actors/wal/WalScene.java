package dev.matriarch.actors.wal;

import static dev.matriarch.actors.wal.SegmentFiles.PAGE;

import dev.matriarch.actors.wal.WalCase.Leader;
import dev.matriarch.actors.wal.WalCase.Server;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** The servers of one case: a primary writes the WAL, and the member is left with a part of it. */
final class WalScene implements AutoCloseable {
  final PlainServer member;
  private final PlainServer source;
  private final PlainServer successor;
  private final PlainServer reference;
  private final PlainServer template;
  private final WalCase walCase;
  private final Random random;
  private Optional<CutStream> stream = Optional.empty();
  private Optional<ProcessId> suspended = Optional.empty();

  /**
   * What the primary has written.
   *
   * @param early the end of a commit well before the cut
   * @param commits the ends of all commits, each of one row
   * @param forks where the timelines from 2 on begin
   */
  record Written(Position early, WalState.Cut cut, List<Position> commits, List<Position> forks) {
    /** The end of a commit after the cut. */
    Position last() {
      return commits.getLast();
    }

    long rowsUpTo(Position end) {
      return commits.stream().filter(it -> it.compareTo(end) <= 0).count();
    }
  }

  WalScene(PlainServer template, WalCase walCase, Random random) throws IOException {
    this.template = template;
    this.walCase = walCase;
    this.random = random;
    var programs = template.host().settings().binDir().orElseThrow();
    source = server("a", programs);
    successor = server("b", programs);
    reference = server("b", programs);
    member = server("c", programs);
  }

  static PlainServer server(String name, Path programs) throws IOException {
    var initdb = "initdb: [data-checksums, {wal-segsize: 1}]";
    return new PlainServer(
        new TestHost(name, TestPlace.directory("matriarch-wal"), "", initdb, "", programs));
  }

  /** Brings the member into the state of the case. */
  Written prepare() throws Exception {
    template.copyTo(source);
    source.start();
    createSlot(source);
    if (walCase.server() == Server.BASE_BACKUP) {
      source.backUpTo(member);
    }
    var written = write();
    var received = written.cut().received();
    if (walCase.server() == Server.CRASHED_PRIMARY || walCase.server() == Server.BASE_BACKUP) {
      copyWal(member, received);
      if (random.nextBoolean()) {
        member.wal().recycle();
      }
    } else {
      stream(written.cut());
    }
    if (walCase.state() == WalState.BEFORE_LOST_PAGE) {
      member.wal().copy("0*", source.wal());
      member.wal().clear(received, PAGE);
    }
    if (walCase.state() == WalState.HISTORY_FILE_PAST_FORK) {
      // A WAL receiver fetches the file before it finds that it cannot follow.
      promoteAt(reference, written.early());
      reference.stop(PgStop.Mode.IMMEDIATE);
      member.wal().copy("*.history", reference.wal());
      source.wal().copy("*.history", reference.wal());
    }
    return written;
  }

  private Written write() throws Exception {
    var image =
        walCase.leader() == Leader.RESTARTED
            ? Optional.of(successor)
            : Optional.of(member).filter(_ -> walCase.server() == Server.CRASHED_PRIMARY);
    try (var wal = new Workload(source, image, random)) {
      var early = wal.at(wal.commits());
      if (walCase.server() == Server.LAGGING_STANDBY) {
        wal.execute("CREATE TABLE bulk AS SELECT generate_series(1, 200000)");
      }
      if (random.nextBoolean()) {
        wal.checkpoint();
      }
      wal.commits();
      var cut = walCase.state().write(wal);
      if (walCase.state() == WalState.FORK_AT_SEGMENT_END && walCase.server().isRunning()) {
        // A WAL sender splits a record only between pages, so only a crash can tear its header.
        cut =
            new WalState.Cut(
                new Position(cut.received().timeline(), cut.complete().lsn()), cut.complete());
      }
      wal.commits();
      var forks = wal.timeline() == 1 ? List.<Position>of() : source.wal().forks(wal.timeline());
      var isPastFork = walCase.state() == WalState.HISTORY_FILE_PAST_FORK;
      return new Written(early, cut, wal.committed(), isPastFork ? List.of(early) : forks);
    }
  }

  private void stream(WalState.Cut cut) throws Exception {
    var host = member.host();
    template.copyTo(member);
    if (random.nextBoolean()) {
      member.wal().recycle();
    }
    var relay = new CutStream(source.host().endpoint(), cut.received());
    stream = Optional.of(relay);
    var upstream = new Upstream(source.host().name(), relay.endpoint(), RestoreLimit.NONE, true);
    PgFixture.assertDone(
        host.postgres.startStandby(host.dynamic(), Optional.of(upstream), _ -> {}));
    TestHost.eventually("the standby requests WAL", () -> relay.timeline() > 0);
    if (walCase.server() == Server.PAUSED_STANDBY) {
      host.execute("SELECT pg_wal_replay_pause()");
    } else if (walCase.server() == Server.LAGGING_STANDBY) {
      suspended = ProcessId.of(Math.toIntExact(host.process("startup")));
      suspended.orElseThrow().signal(PosixCalls.SIGSTOP);
    }
    relay.open();
    TestHost.eventually(
        "the standby receives up to " + cut.received(),
        () ->
            relay.timeline() == cut.received().timeline()
                && (walCase.state() == WalState.HISTORY_FILE_AT_FORK
                    || (walCase.state() == WalState.FORK_AT_SEGMENT_END
                        && walCase.server().isRunning())
                    || member.wal().holds(cut.received(), source.wal())));
    if (!walCase.server().hasBacklog()) {
      awaitReplay(host, cut.complete());
      host.execute("CHECKPOINT");
    }
    // A primary that crashes closes the connection; one that loses power does not.
    if (random.nextBoolean()) {
      relay.close();
    }
    if (!walCase.server().isRunning()) {
      member.stop(
          walCase.server() == Server.STOPPED_STANDBY ? PgStop.Mode.FAST : PgStop.Mode.IMMEDIATE);
    }
  }

  /** Lets a lagging standby begin with its backlog. */
  void releaseReplay() {
    suspended.ifPresent(it -> it.signal(PosixCalls.SIGCONT));
  }

  /** A stopped copy of the member as it is now. */
  PlainServer copyOfMember() throws Exception {
    member.copyTo(reference);
    return reference;
  }

  /** Starts the leader of the case, and makes it ready to be followed. */
  PlainServer startLeader(Written written) throws Exception {
    switch (walCase.leader()) {
      case SELF, SELF_AFTER_FETCH, SELF_AFTER_COPY ->
          throw new IllegalStateException("the agent promotes the member");
      case EQUAL -> promoteAt(successor, written.cut().complete());
      case AHEAD -> promoteAt(successor, written.last());
      case BEHIND -> promoteAt(successor, written.early());
      case UNCHANGED -> {}
      case RESTARTED -> {
        copyWal(successor, written.cut().received());
        successor.start();
      }
    }
    var leader = walCase.leader() == Leader.UNCHANGED ? source : successor;
    if (stream.isPresent()) {
      stream.get().close();
    }
    createSlot(leader);
    leader.host().execute("CHECKPOINT");
    return leader;
  }

  /** Starts a standby without an upstream, whose WAL ends at {@code end}. */
  TestHost startStandby(Position end) throws Exception {
    template.copyTo(successor);
    copyWal(successor, end);
    successor.startStandby("recovery_target_timeline=" + end.timeline());
    createSlot(successor);
    awaitReplay(successor.host(), end);
    return successor.host();
  }

  private static void awaitReplay(TestHost standby, Position end) throws Exception {
    var replayed = "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end.lsn());
    TestHost.eventually(replayed, () -> standby.answers(replayed, "t"));
  }

  private void promoteAt(PlainServer server, Position end) throws Exception {
    template.copyTo(server);
    copyWal(server, end);
    server.promote(Integer.toString(end.timeline()));
  }

  private void copyWal(PlainServer to, Position end) throws IOException {
    to.wal().copy("0*", source.wal());
    to.wal().cut(end);
  }

  private static void createSlot(PlainServer server) throws SQLException {
    server
        .host()
        .execute(
            "SELECT pg_create_physical_replication_slot('c') WHERE NOT EXISTS (TABLE"
                + " pg_replication_slots)");
  }

  String memberLog() throws IOException {
    return read(member.host().postgres.resources().guardian().serverLog());
  }

  String logs() throws IOException {
    return "---- member%n%s---- its copy%n%s---- primary%n%s---- successor%n%s"
        .formatted(memberLog(), read(reference.log()), read(source.log()), read(successor.log()));
  }

  private static String read(Path log) throws IOException {
    return Files.exists(log) ? Files.readString(log) : "";
  }

  @Override
  public void close() throws IOException {
    releaseReplay();
    try (var _ = source.host();
        var _ = successor.host();
        var _ = reference.host();
        var _ = member.host()) {
      if (stream.isPresent()) {
        stream.get().close();
      }
    }
  }
}
