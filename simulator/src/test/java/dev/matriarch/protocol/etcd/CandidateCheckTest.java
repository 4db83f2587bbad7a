package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.etcd.state.RaceVerdict;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.etcd.EtcdModel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which other members a candidate defers to. */
class CandidateCheckTest {
  private static final Duration NOW = Duration.ofHours(1);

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
    assertThat(judgedAlone(stale.afterRead(keys, NOW))).isInstanceOf(RaceVerdict.Campaign.class);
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
}
