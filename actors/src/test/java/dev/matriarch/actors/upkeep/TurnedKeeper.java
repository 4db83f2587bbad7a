package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.matriarch.actors.TestSystem;
import dev.matriarch.actors.event.Event;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.postgres.sync.SyncScene;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/** Drives a {@link SyncKeeper} on a real server, in place of the supervisor and the election. */
final class TurnedKeeper {
  private static final String NOT_APPLIED = "could not apply synchronous_standby_names yet: ";
  private static final Duration LEASE = Duration.ofMinutes(10);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  final PostgresHost host;
  final DrivenNode node;
  final Problems conditions = new Problems();
  final List<Event> events = new ArrayList<>();
  private final Incarnation me;
  private final SyncKeeper keeper;
  private final BlockingQueue<JobReport.SyncWorkEnded> worked = new LinkedBlockingQueue<>();
  private final List<Optional<SyncSet>> asked = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private Map<String, Object> config = Map.of();
  private String systemIdentifier = "";
  private boolean holdsOperation;
  private int pieces;

  /** Takes over the server that is running on {@code of}. */
  TurnedKeeper(TestHost of, Incarnation me) {
    this.me = me;
    host = SyncScene.agent(of);
    keeper = new SyncKeeper(host, conditions, worked::add, events::add);

    var members = Set.of(SyncScene.A.node(), SyncScene.B.node(), new NodeId("c"));
    node = TestSystem.node(me.node(), members, Map.of());
    node.incarnation = me.number();
    current().present(Set.of(SyncScene.A.node(), SyncScene.B.node()));
    see();
  }

  /** Receives the status of a streaming standby with this incarnation. */
  void hears(Incarnation standby, TestHost at) {
    current().members(Statuses.streaming(standby, at.endpoint(), "0/1000000"));
  }

  /** Observes the server, as the supervisor's probe does. */
  void see() {
    try (var query = new StatusQuery(() -> PgConnection.local(host.settings()), QUERY_TIMEOUT)) {
      var answer = query.ask();
      assertThat(answer).isInstanceOf(StatusQuery.Answer.Answered.class);
      var status = ((StatusQuery.Answer.Answered) answer).status();
      systemIdentifier = status.systemIdentifier();
      current().see(new Seen.Up(status, false));
    }
  }

  /** This node leads, under a record with this set and this dynamic configuration. */
  void leads(long term, Map<String, Object> dynamic, Optional<SyncSet> set) {
    config = dynamic;
    current()
        .lease(
            new LeaseView.Mine(
                new Ballot(term, me.node(), new StoreId("test")),
                now().plus(LEASE),
                record(term, me.node(), set)));
  }

  /** Another member leads, under a record with this set and this dynamic configuration. */
  void follows(NodeId leader, Map<String, Object> dynamic, Optional<SyncSet> set) {
    config = dynamic;
    current().lease(new LeaseView.Theirs(leader, record(2, leader, set)));
  }

  /** A majority has stored the latest proposal. */
  void chosen() {
    var set = asked().getLast();
    var mine = (LeaseView.Mine) node.state.lease();
    leads(mine.ballot().term(), config, set);
    decided(new ElectionEffect.Verdict.Chosen(new Version(mine.ballot(), 1)));
  }

  void decided(ElectionEffect.Verdict verdict) {
    node.take(new NodeInput.SyncSetDecided(now(), verdict));
  }

  private ClusterRecord record(long term, NodeId leader, Optional<SyncSet> set) {
    return new ClusterRecord(
        term,
        Optional.of(leader),
        Optional.of(leader),
        1,
        VoterSet.withUnknownStores(Set.of(SyncScene.A.node(), SyncScene.B.node(), new NodeId("c"))),
        Optional.empty(),
        set,
        List.of(),
        5_000,
        Optional.of(systemIdentifier),
        config);
  }

  /** All synchronous sets proposed so far. */
  List<Optional<SyncSet>> asked() {
    return List.copyOf(asked);
  }

  /** The number of the keeper's background tasks that have ended. */
  int pieces() {
    return pieces;
  }

  /** The reasons why background tasks have failed, oldest first. */
  List<String> problems() {
    return List.copyOf(problems);
  }

  /** The settings that some server process may be using, as far as the node knows. */
  Set<SyncSetting> inUse() {
    return node.state.sync().waitsFor().map(SyncView.Postgres::inUse).orElse(Set.of());
  }

  boolean isSettled() {
    return node.state.sync().settled();
  }

  /** The next turn begins a stop, which lasts until {@link #stopFails}. */
  void beginsStop() {
    node.take(new NodeInput.TaskAsked(now(), NodeTask.RESTART));
    holdsOperation = true;
  }

  void stopFails() {
    assertThat(node.state.work().busy()).contains(Operation.STOP);
    var result = OperationResult.of(Operation.STOP, new Outcome.Failed("test"));
    node.take(new NodeInput.OperationEnded(now(), result, true));
    holdsOperation = false;
  }

  /** Operations end at once, and leave the server as it is. */
  private void turn() {
    for (var ended = worked.poll(); ended != null; ended = worked.poll()) {
      var problem = ended.problem();
      pieces++;
      takeAndNoteProblem(at -> keeper.ended(problem, at));
    }
    decide();
    if (!node.state.work().isIdle() && !holdsOperation) {
      var seen = node.state.postgres().observed().orElseThrow().seen();
      current().end(new OperationResult.Learned.Nothing());
      current().see(seen);
      decide();
    }
  }

  /** The node, with its clock set to the real time. */
  private DrivenNode current() {
    node.now = now();
    return node;
  }

  private void decide() {
    node.sync = keeper.read(node.state);
    node.drain(NodeEffect.class);
    current().decide();
    for (var effect : node.drain(NodeEffect.class)) {
      switch (effect) {
        case NodeEffect.OnSync sync -> keeper.perform(sync, node.state, now());
        case NodeEffect.ChangeSyncSet(var change) -> asked.add(change.set());
        case NodeEffect.TryCommit commit ->
            node.take(
                new NodeInput.CommitTried(
                    now(), commit.attempt(), new CommitAnswer.Idle(Lsn.ZERO)));
        default -> {}
      }
    }
  }

  /** The reason for a failure is only in the log. */
  private void takeAndNoteProblem(Function<Duration, NodeInput> ended) {
    var logger = (Logger) LoggerFactory.getLogger(SyncKeeper.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.INFO);
    try {
      node.take(ended.apply(now()));
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }
    lines.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(it -> it.startsWith(NOT_APPLIED))
        .forEach(it -> problems.add(it.substring(NOT_APPLIED.length())));
  }

  void until(String what, Callable<Boolean> condition) throws Exception {
    TestHost.eventually(
        what,
        () -> {
          turn();
          return condition.call();
        });
  }

  /** Asserts the condition after every turn, for this long. */
  void during(Duration time, String what, Callable<Boolean> condition) throws Exception {
    var end = System.nanoTime() + time.toNanos();
    until(
        "that much time is over",
        () -> {
          assertThat(condition.call()).as(what).isTrue();
          return System.nanoTime() >= end;
        });
  }

  private static Duration now() {
    return Duration.ofNanos(HostClock.bootNanos());
  }
}
