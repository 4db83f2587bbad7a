package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.etcd.state.RaceVerdict;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.etcd.EtcdModel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which other members a candidate defers to. */
class CandidateCheckTest {
  private static final Duration NOW = Duration.ofHours(1);
  private static final NodeId B = new NodeId("b");

  private static RaceVerdict judged(boolean running, String systemIdentifier) {
    return judged(standby(1, 100), new Position(1, new Lsn(200)), running, systemIdentifier);
  }

  /** The verdict when timeline 2 forked from timeline 1 at 150. */
  private static RaceVerdict judged(
      LocalPostgres local, Position other, boolean running, String systemIdentifier) {
    return judged(local, other, running, systemIdentifier, Duration.ZERO, NOW);
  }

  private static RaceVerdict judged(
      LocalPostgres local,
      Position other,
      boolean running,
      String systemIdentifier,
      Duration backoff,
      Duration now) {
    var store = new EtcdModel();
    var fork = new HistoryRow(1, new Lsn(150), "", Optional.empty(), Optional.empty());
    var _ =
        store.write(
            new EtcdWrite(
                List.of(),
                List.of(
                    new EtcdChange.Initialize(CLUSTER), new EtcdChange.PutHistory(List.of(fork)))));
    var further =
        new PeerAnswer(
            false,
            running,
            Optional.of(other),
            Tags.NONE,
            false,
            Optional.of(systemIdentifier),
            Continuity.UNKNOWN);
    return CandidateCheck.judge(
        new RaceView(
            new NodeId("a"),
            EtcdMemory.first(store.keys(), NOW.minus(TTL)),
            local,
            Continuity.UNKNOWN,
            new EtcdTiming(TTL, Duration.ofSeconds(1), 0.01, SyncMode.OFF, backoff),
            now,
            Optional.of(Map.of(new NodeId("b"), further))));
  }

  @Test
  void aCandidateDefersOnlyToAnEligibleMemberWithMoreWal() {
    assertThat(judged(true, CLUSTER)).isInstanceOf(RaceVerdict.Defer.class);
    assertThat(judged(false, CLUSTER)).isInstanceOf(RaceVerdict.Campaign.class);
  }

  /** By LSN alone, which is all that Patroni compares, this node would go first. */
  @Test
  void aCandidateDefersToANewerTimelineAlthoughItsOwnLsnIsHigher() {
    var newer = new Position(2, new Lsn(200));

    assertThat(judged(standby(1, 300), newer, true, CLUSTER))
        .isEqualTo(new RaceVerdict.Defer("b has more WAL", true));
    assertThat(judged(standby(1, 180), newer, true, CLUSTER))
        .isEqualTo(new RaceVerdict.Defer("b has more WAL", false));
  }

  @Test
  void aCandidateWaitsForAPrimaryThatStillSendsWalUntilTheBackoffEnds() {
    var idle = standby(1, 100);
    var streaming =
        new LocalPostgres(
            true,
            idle.hasData(),
            idle.primaryOn(),
            idle.position(),
            idle.systemIdentifier(),
            1,
            1000,
            new LocalPostgres.Replication(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                true,
                Set.of(),
                Optional.empty()));
    var same = idle.position().orElseThrow();
    var backoff = Duration.ofSeconds(10);

    assertThat(judged(streaming, same, true, CLUSTER, backoff, NOW))
        .isInstanceOf(RaceVerdict.Wait.class);
    assertThat(
            List.of(
                judged(streaming, same, true, CLUSTER, backoff, NOW.plus(backoff)),
                judged(streaming, same, true, CLUSTER, Duration.ZERO, NOW),
                judged(idle, same, true, CLUSTER, backoff, NOW)))
        .hasOnlyElementsOfType(RaceVerdict.Campaign.class);
  }

  @Test
  void aBootstrapNeedsKeysThatWereReadAfterTheWaitForOtherMembers() {
    var keys = new EtcdModel().keys();
    var stale = EtcdMemory.first(keys, NOW.minus(TTL));

    assertThat(judgedAlone(stale)).isInstanceOf(RaceVerdict.Read.class);
    assertThat(judgedAlone(stale.afterRead(keys, NOW, TTL)))
        .isInstanceOf(RaceVerdict.Campaign.class);
  }

  private static RaceVerdict judgedAlone(EtcdMemory memory) {
    var timing = new EtcdTiming(TTL, Duration.ofSeconds(1), 0.01, SyncMode.OFF, Duration.ZERO);
    return CandidateCheck.judge(
        new RaceView(
            new NodeId("a"),
            memory,
            standby(1, 100),
            Continuity.UNKNOWN,
            timing,
            NOW,
            Optional.of(Map.of())));
  }

  @Test
  void aCandidateDoesNotDeferToDataOfAnotherCluster() {
    assertThat(judged(true, "7000000000000000002")).isInstanceOf(RaceVerdict.Campaign.class);
  }

  /** Both have the same WAL, and the last leader was in dc1. */
  @ParameterizedTest
  @CsvSource({
    "dc1, dc2, 2, , false",
    "dc2, dc1, 1, , true",
    "dc1, dc1, 2, , true",
    "dc2, dc3, 2, , true",
    "dc2, dc3, 1, , false",
    "dc1, dc2, 1, dc2, true",
    "dc2, dc1, 2, dc2, false",
    "dc1, dc3, 1, dc2, true",
    "dc3, dc1, 2, dc2, false",
  })
  void theSiteDecidesBeforeThePriority(
      String own, String other, int itsPriority, @Nullable String requested, boolean defers) {
    var request =
        new FailoverKey(
            Optional.of(new NodeId("z")),
            Optional.empty(),
            Optional.empty(),
            Optional.ofNullable(requested));
    var memory = EtcdMemory.first(onSites(own, other, request).keys(), NOW.minus(TTL));

    assertThat(judgedBeside(memory, itsPriority, NOW))
        .isInstanceOf(defers ? RaceVerdict.Defer.class : RaceVerdict.Campaign.class);
  }

  @Test
  void aPatroniThatHasReleasedTheKeyWinsNoTie() {
    var store = onSites("dc2", "dc1", FailoverKey.NONE);
    var lease = store.keys().members().values().iterator().next().lease();
    var _ = store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.PutLeader("b", lease))));
    var memory = EtcdMemory.first(store.keys(), NOW);
    var _ = store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.Delete(EtcdKey.LEADER))));
    memory = memory.afterRead(store.keys(), NOW, TTL);

    assertThat(judgedBeside(memory, 2, NOW)).isInstanceOf(RaceVerdict.Campaign.class);
  }

  /** An idle Patroni leader writes nothing, so it was last seen long before its key expires. */
  @ParameterizedTest
  @CsvSource({"dc1, 1, false", "dc2, 2, false", "dc2, 1, true"})
  void aDeferralLastsFromTheLossOfTheKeyUntilItsDeadline(
      String site, int priority, boolean isRequested) {
    var request =
        new FailoverKey(
            Optional.empty(), Optional.of(B).filter(_ -> isRequested), Optional.empty());
    var store = onSites("dc2", site, request);
    var _ = store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.PutLeader("z", 0))));
    var memory = EtcdMemory.first(store.keys(), Duration.ZERO);
    var _ = store.write(new EtcdWrite(List.of(), List.of(new EtcdChange.Delete(EtcdKey.LEADER))));
    memory =
        memory.afterRead(store.keys(), NOW, TTL).afterRead(store.keys(), NOW.plusSeconds(10), TTL);

    assertThat(judgedBeside(memory, priority, NOW.plusSeconds(10)))
        .isInstanceOf(RaceVerdict.Defer.class);
    assertThat(judgedBeside(memory, priority, NOW.plusSeconds(11)))
        .isInstanceOf(RaceVerdict.Campaign.class);
  }

  @Test
  void afterTheDeadlineMissingWalIsFetchedAndGivenUpOnlyWithinTheLagLimit() {
    var late = NOW.plusSeconds(11);
    var more = new Position(1, new Lsn(120));
    var newer = new Position(2, new Lsn(200));

    assertThat(judged(standby(1, 100), more, true, CLUSTER, Duration.ZERO, late))
        .isInstanceOfSatisfying(
            RaceVerdict.Overtake.class,
            it -> assertThat(it.orders()).containsExactly(new ElectionOrders.Fetch(B, more)));
    var far = new Position(2, new Lsn(1101));
    assertThat(judged(standby(1, 100), far, true, CLUSTER, Duration.ZERO, late))
        .isEqualTo(new RaceVerdict.Fetch(new ElectionOrders.Fetch(B, far)));
    assertThat(judged(standby(1, 300), newer, true, CLUSTER, Duration.ZERO, late))
        .as("with diverged WAL")
        .isEqualTo(new RaceVerdict.Defer("b has more WAL", true));
  }

  /** The race opens at NOW. The preferred b takes the key after 8 s, and releases it after 9 s. */
  @ParameterizedTest
  @CsvSource({"nothing, false", "successor, false", "served, true", "request, true", "pause, true"})
  void aLeaderThatNeverServedDoesNotRestartADeferral(String event, boolean restarts) {
    var store = onSites("dc2", "dc1", FailoverKey.NONE);
    var memory = EtcdMemory.first(store.keys(), NOW.minus(TTL));
    var lease = store.keys().members().values().iterator().next().lease();
    var taken = NOW.plusSeconds(8);
    var toB =
        new EtcdChange.PutFailover(
            new FailoverKey(Optional.of(new NodeId("z")), Optional.of(B), Optional.empty()));
    write(store, new EtcdChange.PutLeader("z", lease));
    memory = memory.afterRead(store.keys(), taken, TTL);
    switch (event) {
      case "served" -> {
        var status = StatusBuilder.standby(new NodeId("z"), 100).ready(true).build();
        var _ = store.announce(new MemberKey(status.withRole(PgRole.PRIMARY), true, lease));
      }
      case "request" -> write(store, toB);
      case "pause" -> write(store, new EtcdChange.Configure(Map.of("pause", true)));
      default -> {}
    }
    memory = memory.afterRead(store.keys(), taken, TTL);
    var last = StatusKey.NOTHING.withSite(Optional.of("dc1")).withLease(Optional.of(Duration.ZERO));
    write(
        store,
        new EtcdChange.Delete(EtcdKey.LEADER),
        new EtcdChange.PutStatus(last),
        event.equals("successor") ? toB : new EtcdChange.Configure(Map.of()));
    memory = memory.afterRead(store.keys(), NOW.plusSeconds(9), TTL);

    assertThat(judgedBeside(memory, 1, NOW.plusSeconds(10))).isInstanceOf(RaceVerdict.Defer.class);
    assertThat(judgedBeside(memory, 1, NOW.plusSeconds(11)))
        .isInstanceOf(restarts ? RaceVerdict.Defer.class : RaceVerdict.Campaign.class);
  }

  private static void write(EtcdModel store, EtcdChange... changes) {
    var _ = store.write(new EtcdWrite(List.of(), List.of(changes)));
  }

  /** Only the first row describes a standby leader that nothing would promote or replace. */
  @ParameterizedTest
  @CsvSource({
    "nothing, true",
    "follower, false",
    "promotion, false",
    "demotion, false",
    "stop, false",
    "switchover, false"
  })
  void inAPauseOnlyTheStandbyLeaderTakesTheKeyAgain(String difference, boolean takes) {
    var store = onSites("dc1", "dc1", FailoverKey.NONE);
    var a = new NodeId("a");
    var config =
        new HashMap<String, Object>(
            Map.of("pause", true, "standby_cluster", Map.of("host", "east")));
    switch (difference) {
      case "promotion" -> config.remove("standby_cluster");
      case "stop" -> config.put("stopped_leader", "a");
      case "demotion" ->
          write(store, new EtcdChange.PutSync(new SyncKey(Optional.of(a), Set.of(B), 0)));
      case "switchover" ->
          write(
              store,
              new EtcdChange.PutFailover(
                  new FailoverKey(Optional.of(a), Optional.of(B), Optional.empty())));
      default -> {}
    }
    write(store, new EtcdChange.Configure(config));
    var it = standby(1, 100);
    var local =
        new LocalPostgres(
            true,
            it.hasData(),
            it.primaryOn(),
            it.position(),
            it.systemIdentifier(),
            1,
            1000,
            it.replication(),
            Optional.empty(),
            false,
            it.generation(),
            false,
            0,
            0,
            !difference.equals("follower"));
    var memory = EtcdMemory.first(store.keys(), NOW.minus(TTL));
    var timing = new EtcdTiming(TTL, Duration.ofSeconds(1), 0.01, SyncMode.OFF);

    var verdict =
        CandidateCheck.judge(
            new RaceView(a, memory, local, Continuity.UNKNOWN, timing, NOW, Optional.empty()));

    assertThat(verdict).isInstanceOf(takes ? RaceVerdict.Campaign.class : RaceVerdict.Defer.class);
  }

  private static EtcdModel onSites(String own, String other, FailoverKey request) {
    var store = new EtcdModel();
    var lease = store.grant(TTL, NOW).id();
    var changes = new ArrayList<EtcdChange>();
    changes.add(new EtcdChange.Initialize(CLUSTER));
    changes.add(new EtcdChange.PutStatus(StatusKey.NOTHING.withSite(Optional.of("dc1"))));
    changes.add(new EtcdChange.PutFailover(request));
    Map.of(new NodeId("a"), own, B, other)
        .forEach((node, site) -> {
          var status = StatusBuilder.standby(node, 100).tags(new Tags(Map.of(), Optional.of(site)));
          var _ = store.announce(new MemberKey(status.build(), !node.equals(B), lease));
        });
    var _ = store.write(new EtcdWrite(List.of(), changes));
    return store;
  }

  /** The verdict of a, with priority 1, beside the Patroni b with the same WAL. */
  private static RaceVerdict judgedBeside(EtcdMemory memory, int itsPriority, Duration now) {
    var local = standby(1, 100);
    var tags = new Tags(Map.of("failover_priority", itsPriority));
    var answer =
        new PeerAnswer(
            false, true, local.position(), tags, false, Optional.of(CLUSTER), Continuity.UNKNOWN);
    var timing = new EtcdTiming(TTL, Duration.ofSeconds(1), 0.01, SyncMode.OFF);
    return CandidateCheck.judge(
        new RaceView(
            new NodeId("a"),
            memory,
            local,
            Continuity.UNKNOWN,
            timing,
            now,
            Optional.of(Map.of(B, answer))));
  }
}
