package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Members;
import dev.matriarch.actors.TestAgent;
import dev.matriarch.actors.wal.WalCase.Election;
import dev.matriarch.actors.wal.WalCase.Leader;
import dev.matriarch.actors.wal.WalCase.Server;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.StatusBuilder;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/** Plays the election for the member's agent, and compares what it does with PostgreSQL. */
final class WalCheck {
  private static final String ROWS = "SELECT count(*) FROM t";
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");

  private final WalCase walCase;
  private final WalScene scene;
  private final WalScene.Written written;
  private final TestHost member;
  private final TestAgent.Hub hub;
  private final TestAgent agent;
  private final String identifier;
  private final List<HistoryEntry> history = new ArrayList<>();

  WalCheck(ActorTestKit kit, WalCase walCase, WalScene scene) throws Exception {
    this.walCase = walCase;
    this.scene = scene;
    written = scene.prepare();
    member = scene.member.host();
    identifier = ControlFile.read(member.dataDir()).orElseThrow().systemIdentifier();
    hub = new TestAgent.Hub(kit);
    agent = new TestAgent(kit, member, hub);
  }

  void run() throws Exception {
    var former = walCase.server() == Server.CRASHED_PRIMARY ? C : A;
    history.add(new HistoryEntry(1, 1, Lsn.ZERO, former, Optional.empty(), HistoryEntry.BOOTSTRAP));
    written.forks().forEach(it -> elect(former, it));
    agent.decides("loading the voter state file");
    scene.releaseReplay();
    var position = written.cut().complete();
    if (walCase.votes()) {
      position = vote(record(former));
      assertThatARestartReaches(position);
    }
    if (walCase.leader() == Leader.SELF) {
      lead(position);
    } else {
      follow(scene.startLeader(written));
    }
    assertThat(scene.memberLog().lines())
        .as("panics")
        .filteredOn(it -> it.contains("PANIC"))
        .isEmpty();
    // Only an old copy of a primary has less WAL than its successor.
    var mayBeCloned = former.equals(C) && walCase.leader() == Leader.AHEAD;
    try (var files = Files.newDirectoryStream(member.root(), "data.*")) {
      assertThat(files.iterator().hasNext() && !mayBeCloned).as("the member was cloned").isFalse();
    }
  }

  private Position vote(ClusterRecord known) {
    var candidate = walCase.leader() == Leader.SELF ? C : B;
    return agent.votes(new Ballot(known.term() + 1, candidate, new StoreId("test")), known);
  }

  private void assertThatARestartReaches(Position position) throws Exception {
    // The background writer may have added a record to those of the workload.
    assertThat(position).as("the fenced position").isGreaterThanOrEqualTo(written.cut().complete());
    var copy = scene.copyOfMember();
    var forks = copy.wal().forks(copy.promote("latest"));
    assertThat(forks.getLast().lsn()).as("the end after a restart").isEqualTo(position.lsn());
    assertThat(position.timeline()).isEqualTo(written.cut().complete().timeline());
    assertThatCommitsAreOn(copy.host());
    copy.stop(PgStop.Mode.IMMEDIATE);
  }

  private void lead(Position position) throws Exception {
    elect(C, position);
    agent.leads(record(C));
    await("the member is promoted", () -> member.answers("SELECT pg_is_in_recovery()", "f"));
    assertThatCommitsAreOn(member);
    var forks = scene.member.wal().forks(history.size());
    // Other members decide by this file whether they have diverged.
    var ends = forks.stream().filter(it -> it.timeline() >= position.timeline()).map(Position::lsn);
    assertThat(ends)
        .as("the forks in the new history file")
        .containsOnly(walCase.votes() ? position.lsn() : forks.getLast().lsn());
  }

  private void assertThatCommitsAreOn(TestHost promoted) throws SQLException {
    assertThat(promoted.query(ROWS)).as("committed rows").asLong().isEqualTo(written.rows());
    assertThat(promoted.query("SELECT count(*) FROM pg_prepared_xacts"))
        .as("prepared transactions")
        .isEqualTo(walCase.state() == WalState.PREPARED_TRANSACTION ? "1" : "0");
  }

  /** A commit is already waiting when the member connects, so its first reply counts. */
  private void follow(PlainServer leader) throws Exception {
    var host = leader.host();
    if (walCase.leader() != Leader.UNCHANGED && walCase.leader() != Leader.RESTARTED) {
      elect(host.name(), leader.wal().forks(history.size() + 1).getLast());
    }
    if (walCase.server() == Server.PAUSED_STANDBY && member.postgres.isConsistent()) {
      member.execute("SELECT pg_wal_replay_resume()");
    }
    var confirmed = commitOn(leader);
    hub.ref.tell(
        new Members.Publish(
            new StatusBuilder(host.name())
                .running(PgRole.PRIMARY, history.size())
                .postgres(Optional.of(host.endpoint()))
                .ready(true)
                .build()));
    agent.hears(new LeaseView.Theirs(host.name(), record(host.name())));
    await("the member confirms a commit", confirmed::isDone);
    if (walCase.election() != Election.ASYNCHRONOUS) {
      assertThat(confirmed.get()).as("the member has the commit that it confirmed").isTrue();
    }
    var content = "SELECT count(*) || ' rows with the sum ' || sum(n) FROM t";
    var expected = host.query(content);
    await("the member has " + expected, () -> member.answers(content, expected));
  }

  /** Starts a synchronous commit, whose result says whether the member had its WAL in time. */
  private Future<Boolean> commitOn(PlainServer leader) throws Exception {
    var host = leader.host();
    host.execute("ALTER SYSTEM SET synchronous_standby_names = 'c'");
    host.execute("SELECT pg_reload_conf()");
    await("the leader reloads", () -> host.answers("SHOW synchronous_standby_names", "c"));
    // Commits wait only once the checkpointer has reloaded too.
    host.execute("CHECKPOINT");
    var timeline = history.size();
    var commit =
        new FutureTask<>(() -> {
          try (var session = host.connect()) {
            session.setNetworkTimeout(Runnable::run, 0);
            var insert = "INSERT INTO t VALUES (1000) RETURNING pg_current_wal_insert_lsn()";
            var end = Sql.row(session, insert, row -> Lsn.parse(row.getString(1)));
            return scene.member.wal().holds(new Position(timeline, end), leader.wal());
          }
        });
    Thread.startVirtualThread(commit);
    var waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    await("the commit waits", () -> host.answers(waiting, "1"));
    return commit;
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    try {
      TestHost.eventually(what, condition);
    } catch (AssertionError e) {
      throw new AssertionError(
          "timed out waiting until %s; the agent says: %s".formatted(what, agent.view().decision()),
          e);
    }
  }

  private void elect(NodeId leader, Position fork) {
    var timeline = history.size() + 1;
    history.add(
        new HistoryEntry(
            timeline,
            timeline,
            fork.lsn(),
            leader,
            Optional.empty(),
            "test",
            Optional.of(fork.timeline())));
  }

  private ClusterRecord record(NodeId leader) {
    var all = Set.of(new Incarnation(A, 1), new Incarnation(B, 1), new Incarnation(C, 1));
    return agent
        .record(history.size(), leader, history.size(), Optional.of(identifier))
        .withHistory(history)
        .withSync(
            Optional.of(new SyncSet(all, 2))
                .filter(_ -> walCase.election() != Election.ASYNCHRONOUS));
  }
}
