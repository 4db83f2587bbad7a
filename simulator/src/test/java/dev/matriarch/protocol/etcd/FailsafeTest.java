package dev.matriarch.protocol.etcd;

import static dev.matriarch.protocol.etcd.EtcdBench.CLUSTER;
import static dev.matriarch.protocol.etcd.EtcdBench.TTL;
import static dev.matriarch.protocol.etcd.EtcdBench.has;
import static dev.matriarch.protocol.etcd.EtcdBench.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Failsafe mode: a leader that cannot reach etcd. */
class FailsafeTest {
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
    configure(Map.of("failsafe_mode", true));
  }

  private void configure(Map<String, Object> config) {
    a.asks(new RecordChange.Configure(config, TTL.toMillis()));
    bench.passes(SECOND);
  }

  private void storeIsAway(boolean away) {
    bench.nodes.values().forEach(it -> it.cutOff = away);
  }

  @Test
  void theLeaderContinuesWithoutEtcdWhileAllMembersAgree() {
    storeIsAway(true);
    for (var i = 0; i < 300; i++) {
      bench.passes(Duration.ofMillis(100));
      assertThat(a.leads()).isTrue();
    }
    assertThat(a.machine.facts(a.state, bench.now).failsafeActive()).isTrue();
    assertThat(b.machine.facts(b.state, bench.now).failsafeActive()).isTrue();

    storeIsAway(false);
    for (var i = 0; i < 200; i++) {
      bench.passes(Duration.ofMillis(100));
      assertThat(a.leads()).isTrue();
      assertThat(b.leads() || c.leads()).isFalse();
    }
    assertThat(a.machine.facts(a.state, bench.now).failsafeActive()).isFalse();
  }

  @Test
  void aStoppedClusterKeepsItsMembersListed() {
    configure(Map.of("failsafe_mode", true, "pause", true, "stopped_leader", "a"));
    bench.nodes.remove(c.id);

    bench.passes(TTL.multipliedBy(3));
    assertThat(bench.store.keys().failsafe().value().orElseThrow()).containsKey(c.id);

    configure(Map.of("failsafe_mode", true));
    bench.passes(TTL);
    assertThat(bench.store.keys().failsafe().value().orElseThrow()).doesNotContainKey(c.id);
  }

  @Test
  void leadershipEndsWithTheLeaseIfOneMemberDoesNotAnswer() {
    storeIsAway(true);
    bench.nodes.remove(c.id);

    bench.passes(TTL);

    assertThat(a.leads()).isFalse();
  }

  @Test
  void leadershipEndsWithTheLeaseWithoutFailsafeMode() {
    configure(Map.of("failsafe_mode", false));
    assertThat(bench.store.keys().failsafe().modified()).isZero();
    assertThat(b.machine.failsafeAnswer(b.state)).isEqualTo(FailsafeAnswer.OFF);
    storeIsAway(true);

    bench.passes(TTL);

    assertThat(a.leads()).isFalse();
  }

  /** The successor can reach etcd, and the leader cannot. */
  @Test
  void aMemberThatAcceptedAFailsafeRequestWaitsBeforeItLeads() {
    a.cutOff = true;
    bench.passes(TTL.multipliedBy(3));
    assertThat(a.leads()).isTrue();
    assertThat(bench.store.keys().leader()).isEmpty();

    bench.nodes.remove(a.id);

    assertThat(bench.untilLeads(b)).isGreaterThan(TTL.dividedBy(2));
  }

  @Test
  void aMemberOutsideTheFailsafeKeyDoesNotCampaign() {
    a.cutOff = true;
    var d = bench.starts("d", standby(2, 500));
    b.cutOff = true;
    c.cutOff = true;

    bench.passes(TTL.multipliedBy(3));

    assertThat(a.leads()).isTrue();
    assertThat(d.leads()).isFalse();
    assertThat(d.state.because()).contains("failsafe");
  }

  /**
   * A Patroni member that is missing from the failsafe key does not campaign, which could block
   * bootstrap.
   */
  @Test
  void theFailsafeKeyIsNotWrittenBeforeTheBootstrap() {
    var young = new EtcdBench();
    var first = young.starts("a", standby(1, 100));
    young.untilLeads(first);
    first.asks(new RecordChange.Configure(Map.of("failsafe_mode", true), TTL.toMillis()));
    young.passes(SECOND);
    assertThat(young.store.keys().failsafe().modified()).isZero();

    first.promotes();
    first.asks(new RecordChange.Identify(CLUSTER));
    young.passes(SECOND);

    assertThat(young.store.keys().failsafe().value()).isPresent();
  }

  /**
   * A member may have read its name in the failsafe key, so a leader unsure of its write asks both
   * the old and the new list.
   */
  @Test
  void aMemberThatMayBeInTheFailsafeKeyMustAgreeToo() {
    a.deafTo = has(EtcdChange.PutFailsafe.class);
    var d = bench.starts("d", standby(2, 100));
    bench.passes(Duration.ofMillis(100));
    assertThat(bench.store.keys().failsafe().value().orElseThrow()).containsKey(d.id);
    storeIsAway(true);
    bench.nodes.remove(d.id);

    bench.passes(TTL);

    assertThat(a.leads()).isFalse();
  }

  @Test
  void aPrimaryAcceptsNoFailsafeRequest() {
    assertThat(a.machine.failsafeAnswer(a.state)).isEqualTo(FailsafeAnswer.LEADS);
    assertThat(b.machine.failsafeAnswer(b.state)).isEqualTo(FailsafeAnswer.ACCEPTED);
  }

  @Test
  void aCandidateThatReadAnOutdatedFailsafeKeyDoesNotGetTheLeaderKey() {
    bench.passes(SECOND);
    b.late = has(EtcdChange.PutLeader.class);
    bench.nodes.remove(a.id);
    bench.passes(TTL.plus(SECOND));
    var _ =
        bench.store.write(
            new EtcdWrite(
                List.of(),
                List.of(
                    new EtcdChange.PutFailsafe(Map.of(new NodeId("c"), "http://c:8008/patroni")))));

    assertThat(b.arrives()).isNotEmpty().containsOnly(new EtcdWrite.Outcome.Refused());
  }

  /** Patroni members wait only for the configured {@code ttl}, and would take over too early. */
  @Test
  void besidePatroniMembersOnlyTheLeaderShortensTheTtl() {
    var status = StatusBuilder.standby(new NodeId("p"), 90).build();
    var lease = bench.store.grant(Duration.ofMinutes(1), bench.now).id();
    assertThat(bench.store.announce(new MemberKey(status, false, lease))).isTrue();
    bench.passes(SECOND);
    var shorter = new RecordChange.Configure(Map.of("ttl", 2, "failsafe_mode", true), 2_000);

    var refused = b.asks(shorter);
    bench.passes(SECOND);
    assertThat(b.verdicts.get(refused))
        .isInstanceOfSatisfying(
            Verdict.Refused.class,
            it -> assertThat(it.reason()).contains("only the leader can shorten ttl"));

    var done = a.asks(shorter);
    bench.passes(SECOND);
    assertThat(a.verdicts.get(done)).isInstanceOf(Verdict.Chosen.class);
  }

  @Test
  void aPendingShorterTtlLimitsTheFailsafeLease() {
    a.late = has(EtcdChange.Configure.class);
    a.asks(new RecordChange.Configure(Map.of("ttl", 2, "failsafe_mode", true), 2_000));
    storeIsAway(true);

    bench.passes(TTL.minus(SECOND));

    assertThat(a.leads()).isTrue();
    assertThat(a.until()).isLessThan(bench.now.plusSeconds(2));
  }

  /**
   * The new member would campaign as soon as the lease in etcd expires, while those that granted it
   * still wait.
   */
  @Test
  void noMemberIsAddedToTheFailsafeKeyWhileFailsafeIsActive() {
    a.late = has(EtcdChange.PutStatus.class); // renewals fail, so the leader asks the members
    bench.passes(TTL.minus(SECOND));
    assertThat(a.machine.facts(a.state, bench.now).failsafeActive()).isTrue();

    var d = bench.starts("d", standby(2, 100));
    bench.passes(SECOND);
    assertThat(bench.store.keys().failsafe().value().orElseThrow()).doesNotContainKey(d.id);

    a.late = _ -> false;
    bench.passes(SECOND);
    assertThat(a.leads()).isTrue();
    assertThat(bench.store.keys().failsafe().value().orElseThrow()).containsKey(d.id);
  }
}
