package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.operator.SitePolicy;
import dev.matriarch.protocol.sync.CrossSite;
import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class TopologyExplanationTest {
  private static final SyncPolicy QUORUM =
      new SyncPolicy(SyncMode.QUORUM, false, 1, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD);
  private static final SyncPolicy TWO_SITES =
      new SyncPolicy(
          SyncMode.QUORUM,
          Strictness.ALWAYS,
          1,
          OptionalLong.empty(),
          SyncPolicy.GRACE_PERIOD,
          Placement.of(CrossSite.REMOTE_ONLY),
          SyncPolicy.CATCH_UP_TIMEOUT);

  private static Explanation explain(Members members) {
    return Explanation.of(members.view(), new Explanation.Limits(1 << 20, QUORUM), Members.NOW);
  }

  private static String sourceOfC(String parent, One b) {
    var members = Members.healthy().set(Optional.of(Members.set(2, A, B))).hears(b);
    members.hears(new One(C).tags(Map.of("replicatefrom", parent)));
    return explain(members).members().getLast().source().orElseThrow().because();
  }

  @Test
  void saysWhyATagIsNotFollowed() {
    assertThat(sourceOfC("b", new One(B).tags(Map.of("replicatefrom", "c"))))
        .endsWith("the replicatefrom tags form a cycle");
    assertThat(sourceOfC("c", new One(B))).endsWith("the replicatefrom tags form a cycle");
    assertThat(sourceOfC("x", new One(B))).endsWith("x is unreachable or is not a member");
    assertThat(sourceOfC("b", new One(B).witness())).endsWith("b is a witness");
    assertThat(sourceOfC("b", new One(B).tags(Map.of(Tags.DELAY, "1h"))))
        .endsWith("b is a delayed replica");
    assertThat(sourceOfC("b", new One(B).broken())).contains("b is not receiving the leader's WAL");
    assertThat(sourceOfC("b", new One(B).timeline(2)))
        .contains("b is not receiving the leader's WAL");
    assertThat(sourceOfC("b", new One(B).incarnation(2)))
        .endsWith("commits need it as a synchronous standby");
    assertThat(sourceOfC("b", new One(B))).contains("it returns once b has been healthy");
    assertThat(explain(Members.healthy()).members()).allMatch(it -> it.source().isEmpty());
  }

  private static Members onSites(String... sites) {
    var members = Members.healthy().set(Optional.of(Members.set(2, A, B, C)));
    var all = List.of(new One(A).primary(), new One(B), new One(C));
    for (var i = 0; i < sites.length; i++) {
      all.get(i).tags = new Tags(Map.of(), Optional.of(sites[i]));
      members.hears(all.get(i));
    }
    return members;
  }

  private static List<String> losses(Members members) {
    return explain(members).sites().stream()
        .map(it -> it.name() + ": " + it.survivable().because())
        .toList();
  }

  @Test
  void namesEachSiteWhoseLossLeavesNoLeader() {
    assertThat(losses(onSites("x", "y", "y")))
        .containsExactly(
            "x: a member on another site could be elected",
            "y: no quorum would remain (1 of 3 members, 2 required)");
    assertThat(losses(onSites("x", "y", "z").set(Optional.of(Members.set(1, A)))))
        .containsExactly(
            "x: too few members of the synchronous set {a} would remain (0, 1 required)",
            "y: a would remain the leader",
            "z: a would remain the leader");
    assertThat(losses(Members.healthy())).isEmpty();
  }

  @Test
  void twoSitesAreRequiredOnlyIfThereAreTwo() {
    Function<Members, Optional<String>> refusal =
        it -> SitePolicy.refusal(QUORUM, TWO_SITES, it.heard.values());

    assertThat(refusal.apply(onSites("x", "x", "y"))).isEmpty();
    assertThat(refusal.apply(onSites("x", "x", "x")).orElseThrow()).contains("second site");
    assertThat(refusal.apply(onSites("x", "y")).orElseThrow()).contains("c has no site");
  }

  @Test
  void aLeaderWithoutASiteIsAWarningBecauseItCommits() {
    var limits = new Explanation.Limits(1 << 20, TWO_SITES);

    assertThat(ClusterConditions.of(onSites().view(), limits, Members.NOW))
        .filteredOn(it -> it.has(ConditionCode.SECOND_SITE_MISSING))
        .singleElement()
        .matches(it -> it.severity() == Severity.WARNING)
        .matches(it -> it.text().contains("one site only: the leader has no site"));
  }
}
