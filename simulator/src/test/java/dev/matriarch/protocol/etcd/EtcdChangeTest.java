package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.has;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Changes to the cluster state in etcd, and their reported outcomes. */
class EtcdChangeTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Map<String, Object> FIRST = Map.of("n", 0);
  private static final Map<String, Object> SECOND_ONE = Map.of("n", 1);

  private final EtcdBench bench = new EtcdBench();
  private final EtcdBench.Node a = leader();

  private EtcdBench.Node leader() {
    var node = bench.starts("a", standby(1, 100));
    bench.untilLeads(node);
    node.promotes();
    node.asks(new RecordChange.Identify(CLUSTER));
    bench.passes(SECOND);
    return node;
  }

  private static RecordChange.Configure configure(
      Map<String, Object> config, Map<String, Object> over) {
    return new RecordChange.Configure(config, TTL.toMillis(), Optional.of(over));
  }

  @Test
  void aConfirmedChangeIsVisibleToItsProposerAtOnce() {
    var b = bench.starts("b", standby(2, 100));
    var id = b.asks(configure(SECOND_ONE, FIRST));

    assertThat(b.verdicts.get(id)).isInstanceOf(Verdict.Chosen.class);
    assertThat(b.machine.view(b.state, bench.now).known().orElseThrow().config())
        .isEqualTo(SECOND_ONE);
  }

  @Test
  void aChangeBasedOnAnOutdatedConfigurationIsRefused() {
    var b = bench.starts("b", standby(2, 100));
    a.asks(configure(SECOND_ONE, FIRST));
    var id = b.asks(configure(Map.of("n", 2), FIRST));
    bench.passes(SECOND);

    assertThat(b.verdicts.get(id)).isInstanceOf(Verdict.Refused.class);
    assertThat(bench.store.keys().config().value()).contains(SECOND_ONE);
  }

  @Test
  void aChangeWhoseResponseIsLostIsConfirmedLater() {
    a.deafTo = has(EtcdChange.Configure.class);
    var id = a.asks(configure(SECOND_ONE, FIRST));
    assertThat(a.verdicts).doesNotContainKey(id);

    bench.passes(SECOND);

    assertThat(a.verdicts.get(id)).isInstanceOf(Verdict.Chosen.class);
  }

  @Test
  void anUnansweredChangeHasAnUnknownOutcome() {
    a.late = has(EtcdChange.Configure.class);
    var id = a.asks(configure(SECOND_ONE, FIRST));
    bench.passes(SECOND.multipliedBy(11));

    assertThat(a.verdicts.get(id)).isInstanceOf(Verdict.Unknown.class);
  }

  @Test
  void aDelayedWriteIsRefusedAfterItsRetryHasSucceeded() {
    a.late = has(EtcdChange.Configure.class);
    var id = a.asks(configure(SECOND_ONE, FIRST));
    a.late = _ -> false;
    bench.passes(SECOND);

    assertThat(a.verdicts.get(id)).isInstanceOf(Verdict.Chosen.class);
    assertThat(a.arrives()).containsExactly(new EtcdWrite.Outcome.Refused());
  }

  @Test
  void onlyTheLeaderRecordsTheForkOfItsTimeline() {
    var forked = new RecordChange.Forked(2, new Lsn(100), "2026-12-22T15:00:00Z", new TreeMap<>());
    var b = bench.starts("b", standby(2, 100));
    var refused = b.asks(forked);
    var chosen = a.asks(forked);

    assertThat(b.verdicts.get(refused)).isInstanceOf(Verdict.Refused.class);
    assertThat(a.verdicts.get(chosen)).isInstanceOf(Verdict.Chosen.class);
    assertThat(bench.store.keys().history().value().orElseThrow())
        .extracting(HistoryRow::timeline, HistoryRow::fork)
        .containsExactly(tuple(1, new Lsn(100)));
    assertThat(a.asks(forked)).isPositive();
    assertThat(bench.store.keys().history().value().orElseThrow()).hasSize(1);
  }

  @Test
  void aChangeOfVotersIsRefusedWithEtcd() {
    var id = a.asks(new RecordChange.LeaveJointConsensus());

    assertThat(a.verdicts.get(id)).isInstanceOf(Verdict.Refused.class);
  }
}
