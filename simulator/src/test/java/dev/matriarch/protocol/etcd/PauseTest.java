package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** During a pause, the primary keeps running without a lease, so that etcd can be maintained. */
class PauseTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final EtcdBench bench = new EtcdBench();
  private EtcdBench.Node a;
  private EtcdBench.Node b;
  private EtcdBench.Node c;

  @BeforeEach
  void begin() {
    a = bench.starts("a", standby(1, 100));
    bench.untilLeads(a);
    a.promotes();
    a.asks(new RecordChange.Identify(CLUSTER));
    b = bench.starts("b", standby(2, 100));
    c = bench.starts("c", standby(2, 90));
    bench.passes(SECOND);
  }

  private void pause(EtcdBench.Node asked, boolean pause) {
    asked.asks(new RecordChange.Configure(Map.of("pause", pause), TTL.toMillis()));
    bench.passes(SECOND);
  }

  /** It writes the key without checking the leader's agent. */
  private void resumeAsPatronictl() {
    bench.store.write(
        new EtcdWrite(List.of(), List.of(new EtcdChange.Configure(Map.of("pause", false)))));
    bench.passes(SECOND);
  }

  private void knowsOfIt(EtcdBench.Node node) {
    node.takes(
        new EtcdInput.Announce(
            bench.now, StatusBuilder.standby(node.id, 100).paused(true).build()));
    bench.passes(SECOND.multipliedBy(3)); // a member's key is written with the renewals
  }

  private void pausedByAll() {
    pause(a, true);
    knowsOfIt(a);
    knowsOfIt(b);
    knowsOfIt(c);
  }

  /** The change for which the guardian is to have a deadline; empty: it needs none. */
  private Optional<Long> guardFor(EtcdBench.Node node) {
    return node.machine.electionView(node.state, bench.now).orders().guardFor();
  }

  private Optional<NodeId> unbound() {
    return bench.store.keys().status().value().orElseThrow().unbound();
  }

  private void isGuarded(EtcdBench.Node node) {
    var it = node.local;
    node.reports(
        new LocalPostgres(
            it.promotable(),
            it.hasData(),
            it.primaryOn(),
            it.position(),
            it.systemIdentifier(),
            it.priority(),
            it.lagMaxBytes(),
            it.replication(),
            guardFor(node),
            false,
            Generation.NONE,
            false,
            0,
            0,
            false));
    bench.passes(SECOND.multipliedBy(2));
  }

  @Test
  void theDeadlineIsLiftedOnceAllMembersKnowOfThePauseAndEtcdRecordsThat() {
    pause(a, true);
    knowsOfIt(a);
    knowsOfIt(b);
    assertThat(guardFor(a)).isPresent();
    assertThat(unbound()).isEmpty();

    knowsOfIt(c);

    assertThat(guardFor(a)).isEmpty();
    assertThat(unbound()).contains(a.id);
  }

  @Test
  void aResumeIsRefusedUntilTheLeadersAgentResponds() {
    var resume = new RecordChange.Configure(Map.of("pause", false), TTL.toMillis());
    var refusal = new ElectionEffect.Verdict.Refused(ResumePolicy.refusal(a.id));
    pausedByAll();

    bench.nodes.remove(a.id);
    assertThat(b.verdicts.get(b.asks(resume))).as("while its key remains").isEqualTo(refusal);
    bench.passes(TTL.multipliedBy(2));
    assertThat(b.verdicts.get(b.asks(resume))).as("after its key has expired").isEqualTo(refusal);

    bench.starts("a", a.local);
    bench.passes(SECOND);
    assertThat(b.verdicts.get(b.asks(resume))).isInstanceOf(ElectionEffect.Verdict.Chosen.class);
  }

  @Test
  void aResumeNeedsTheLeadersAgentEvenBeforeTheKeysShowThatItHasNoLease() {
    var resume = new RecordChange.Configure(Map.of("pause", false), TTL.toMillis());
    assertThat(ResumePolicy.needs(b.id, bench.store.keys(), resume)).isEmpty();

    pause(a, true);

    assertThat(unbound()).isEmpty();
    assertThat(ResumePolicy.needs(b.id, bench.store.keys(), resume)).contains(a.id);
    assertThat(ResumePolicy.needs(a.id, bench.store.keys(), resume)).isEmpty();
  }

  /** A delayed status write under the old lease would clear {@code unbound}. */
  @Test
  void theDeadlineIsLiftedUnderANewLease() {
    pause(a, true);
    knowsOfIt(a);
    knowsOfIt(b);
    a.late = _ -> true;
    bench.passes(SECOND.multipliedBy(2));
    a.late = _ -> false;
    knowsOfIt(c);
    assertThat(guardFor(a)).isEmpty();

    assertThat(a.arrives()).contains(new EtcdWrite.Outcome.Refused());

    assertThat(unbound()).contains(a.id);
  }

  @Test
  void afterAResumeMembersWaitUntilTheLastPrimaryHasADeadlineAgain() {
    pausedByAll();
    a.cutOff = true;
    resumeAsPatronictl();
    bench.passes(TTL.multipliedBy(5));
    assertThat(b.leads() || c.leads()).isFalse();
    assertThat(b.state.because()).contains("a was the last leader", "Start its agent");

    a.cutOff = false;
    assertThat(bench.untilLeads(a)).isLessThan(SECOND.multipliedBy(2));
    bench.passes(TTL);
    assertThat(unbound()).contains(a.id);
    assertThat(guardFor(a)).isPresent();
    isGuarded(a);

    assertThat(unbound()).isEmpty();
    bench.nodes.remove(a.id);
    bench.untilLeads(b);
  }

  @Test
  void aPausedPrimaryLeadsAgainAfterAnEtcdOutage() {
    pausedByAll();
    bench.nodes.values().forEach(it -> it.cutOff = true);
    bench.passes(TTL.multipliedBy(4));
    assertThat(a.leads()).isFalse();

    bench.nodes.values().forEach(it -> it.cutOff = false);

    assertThat(bench.untilLeads(a)).isLessThan(SECOND.multipliedBy(2));
    bench.passes(SECOND);
    assertThat(guardFor(a)).isEmpty();
  }

  @Test
  void anotherMemberLeadsOnceTheLastLeaderReturnsAsAStandby() {
    pausedByAll();
    bench.nodes.remove(a.id);
    bench.passes(TTL.multipliedBy(2));
    resumeAsPatronictl();
    assertThat(b.leads()).isFalse();

    bench.starts("a", standby(2, 50));

    assertThat(bench.untilLeads(b)).isLessThan(SECOND.multipliedBy(2));
  }

  @Test
  void anOperatorCanForceAFailoverWhileTheLastLeaderIsUnreachable() {
    pausedByAll();
    bench.nodes.remove(a.id);
    bench.passes(TTL.multipliedBy(2));

    c.takes(new EtcdInput.Force(bench.now, false));

    assertThat(bench.untilLeads(c)).isLessThan(TTL);
    assertThat(unbound()).isEmpty();
  }
}
