package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Members;
import dev.matriarch.actors.TestAgent;
import dev.matriarch.actors.wal.WalCase.Election;
import dev.matriarch.actors.wal.WalCase.Leader;
import dev.matriarch.actors.wal.WalCase.Server;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.election.state.ElectionOrders;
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
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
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
  private static final String PREPARED = "SELECT count(*) FROM pg_prepared_xacts";
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");

  private final ActorTestKit kit;
  private final WalCase walCase;
  private final WalScene scene;
  private final WalScene.Written written;
  private final TestHost member;
  private final TestAgent.Hub hub;
  private final TestAgent agent;
  private final String identifier;
  private final List<HistoryEntry> history = new ArrayList<>();
  private int term = 1;

  /** The number of prepared transactions that must survive. */
  private String prepared;

  WalCheck(ActorTestKit kit, WalCase walCase, WalScene scene) throws Exception {
    this.kit = kit;
    this.walCase = walCase;
    this.scene = scene;
    written = scene.prepare();
    prepared = walCase.state() == WalState.PREPARED_TRANSACTION ? "1" : "0";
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
      position = vote(position, written.rowsUpTo(position));
    }
    switch (walCase.leader()) {
      case SELF -> lead(position);
      case SELF_AFTER_FETCH, SELF_AFTER_COPY -> lead(fetch());
      case EQUAL, AHEAD, BEHIND, UNCHANGED, RESTARTED -> follow(scene.startLeader(written));
    }
    assertThat(scene.memberLog().lines().filter(it -> it.contains("PANIC"))).as("panics").isEmpty();
    assertThat(wasCloned()).as("the member was cloned needlessly").isFalse();
  }

  /**
   * Returns the position that the member votes with, after comparing it with a promoted copy.
   *
   * @param complete a lower bound, because the background writer may have added a record
   */
  private Position vote(Position complete, long rows) throws Exception {
    var position = agent.votes(ballot(), record());
    assertThat(position).as("the fenced position").isGreaterThanOrEqualTo(complete);
    assertThat(position.timeline()).as("its timeline").isEqualTo(complete.timeline());
    var copy = scene.copyOfMember();
    var forks = copy.wal().forks(copy.promote("latest"));
    assertThat(forks.getLast()).as("the end after a restart").isEqualTo(position);
    assertThatCommitsAreOn(copy.host(), rows);
    copy.stop(PgStop.Mode.IMMEDIATE);
    return position;
  }

  private Position fetch() throws Exception {
    var end = written.last();
    var standby = scene.startStandby(end);
    if (walCase.leader() == Leader.SELF_AFTER_COPY) {
      PgFixture.assertDone(standby.postgres.stop(true));
      var _ = hub.exchangeWal(kit, standby);
      var status = new StatusBuilder(standby.name()).starting(identifier);
      hub.ref.tell(new Members.Publish(status.postgres(Optional.of(standby.endpoint())).build()));
    } else {
      announce(standby, PgRole.REPLICA, end.timeline());
    }
    agent.fetches(ballot(), record(), new ElectionOrders.Fetch(standby.name(), end));
    return end;
  }

  private void lead(Position position) throws Exception {
    elect(C, position);
    agent.leads(record());
    await("the member is promoted", () -> member.answers("SELECT pg_is_in_recovery()", "f"));
    assertThatCommitsAreOn(member, written.rowsUpTo(position));
    // Other members decide by the history file whether they have diverged.
    var fork = scene.member.wal().forks(history.size()).getLast();
    assertThat(fork.timeline()).as("the parent timeline").isEqualTo(position.timeline());
    if (walCase.votes()) {
      assertThat(fork).as("the fork").isEqualTo(position);
    }
  }

  private void assertThatCommitsAreOn(TestHost promoted, long rows) throws SQLException {
    assertThat(promoted.query(ROWS)).as("committed rows").asLong().isEqualTo(rows);
    assertThat(promoted.query(PREPARED)).as("prepared transactions").isEqualTo(prepared);
  }

  /** A commit is already waiting when the member connects, so its first reply counts. */
  private void follow(PlainServer leader) throws Exception {
    var host = leader.host();
    if (walCase.leader() != Leader.UNCHANGED && walCase.leader() != Leader.RESTARTED) {
      elect(host.name(), leader.wal().forks(history.size() + 1).getLast());
    } else {
      term++;
    }
    if (walCase.server() == Server.PAUSED_STANDBY && member.postgres.isConsistent()) {
      member.execute("SELECT pg_wal_replay_resume()");
    }
    var confirmed = commitOn(leader);
    announce(host, PgRole.PRIMARY, history.size());
    agent.hears(
        new LeaseView.Theirs(host.name(), record().ledBy(term, host.name(), history.size())));
    await("the member confirms a commit", confirmed::isDone);
    if (isSynchronous() && !wasCloned()) {
      assertThat(confirmed.get()).as("the member has the commit that it confirmed").isTrue();
    }
    // A clone sees the commit only once a snapshot no longer lists it as running.
    host.execute("CHECKPOINT");
    var content = "SELECT count(*) || ' rows with the sum ' || sum(n) FROM t";
    var expected = host.query(content);
    await("the member has " + expected, () -> member.answers(content, expected));
    if (isSynchronous()) {
      voteAfterCrashOf(leader);
    }
  }

  /** What a repair has left in {@code pg_wal} must not mislead the next election. */
  private void voteAfterCrashOf(PlainServer leader) throws Exception {
    var replayed = Lsn.parse(member.query("SELECT pg_last_wal_replay_lsn()"));
    var rows = Long.parseLong(leader.host().query(ROWS));
    prepared = leader.host().query(PREPARED);
    leader.stop(PgStop.Mode.IMMEDIATE);
    vote(new Position(history.size(), replayed), rows);
  }

  private boolean wasCloned() throws IOException {
    try (var files = Files.newDirectoryStream(member.root(), "data.*")) {
      return files.iterator().hasNext();
    }
  }

  private void announce(TestHost host, PgRole role, int timeline) {
    var status = new StatusBuilder(host.name()).running(role, timeline).ready(true);
    hub.ref.tell(new Members.Publish(status.postgres(Optional.of(host.endpoint())).build()));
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
            ++term,
            timeline,
            fork.lsn(),
            leader,
            Optional.empty(),
            "test",
            Optional.of(fork.timeline())));
  }

  private boolean isSynchronous() {
    return walCase.election() != Election.ASYNCHRONOUS;
  }

  private Ballot ballot() {
    var stands = EnumSet.range(Leader.SELF, Leader.SELF_AFTER_COPY).contains(walCase.leader());
    return new Ballot(term + 1, stands ? C : B, new StoreId("test"));
  }

  private ClusterRecord record() {
    var all = Set.of(new Incarnation(A, 1), new Incarnation(B, 1), new Incarnation(C, 1));
    return agent
        .record(term, history.getLast().leader(), history.size(), Optional.of(identifier))
        .withHistory(history)
        .withSync(Optional.of(new SyncSet(all, 2)).filter(_ -> isSynchronous()));
  }
}
