package dev.matriarch.protocol.operator;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The member b offers its data; a was the last leader. */
class AcceptDataPolicyTest {
  private static final NodeView HEALTHY = Members.healthy().view();
  private static final OfferedData DATA =
      new OfferedData("8002", 17, new Position(1, new Lsn(64)), true, 5);

  private final TreeMap<NodeId, MemberStatus> heard = new TreeMap<>();
  private ClusterRecord record =
      HEALTHY.record().orElseThrow().withConfig(Map.of("pause", true), 5_000);

  @BeforeEach
  void allAreReachable() {
    List.of(A, B, C).forEach(it -> hears(member(it)));
  }

  @Test
  void aPausedClusterWithoutAPrimaryHasNoProblem() {
    assertThat(problems(false)).isEmpty();
    assertThat(AcceptDataPolicy.problem(B, DATA)).isEmpty();
  }

  @Test
  void allProblemsAreNamedAtOnce() {
    record = record.withConfig(Map.of("standby_cluster", Map.of("host", "source")), 5_000);
    hears(member(A).primary());
    hears(member(B).tags(Map.of("nofailover", true)));

    assertThat(problems(true))
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).contains("standby cluster"),
            it -> assertThat(it).contains("not paused"),
            it -> assertThat(it).contains("b cannot become the leader", "nofailover"),
            it -> assertThat(it).contains("running as primary on a"));
  }

  @Test
  void aWitnessAndAClusterWithEtcdAreRefused() {
    hears(member(B).witness());
    assertThat(problems(false)).singleElement().asString().contains("b is a witness");

    record = record.withVoters(VoterSet.withUnknownStores(Set.of()), Optional.empty());
    assertThat(problems(false)).singleElement().asString().contains("etcd");
  }

  @Test
  void nothingReplacesTheDataOnceAHandBackHasBegun() {
    var stopped = Map.<String, Object>of("pause", true, "stopped_leader", "a");
    record = record.withConfig(stopped, 5_000);
    assertThat(problems(false)).isEmpty();

    for (var step : List.of(Mode.HANDING_BACK, Mode.HANDED_BACK)) {
      record = record.withConfig(step.storedIn(stopped, "a"), 5_000);
      var view = view(Optional.empty());

      assertThat(problems(true)).containsExactly(Request.BEING_HANDED_BACK);
      assertThat(AcceptDataPolicy.beforePause(view, true))
          .containsExactly(Request.BEING_HANDED_BACK);
      assertThat(AcceptDataPolicy.pauseObstacle(view, true)).contains(Request.BEING_HANDED_BACK);
      assertThat(AcceptDataPolicy.ofHolder(view)).containsExactly(Request.BEING_HANDED_BACK);
    }
  }

  @Test
  void anUnreachableMemberCanBeIgnoredButNotTheLastLeaderOrAMajority() {
    heard.remove(C);
    assertThat(problems(false)).singleElement().asString().contains("--ignore-unreachable");
    assertThat(problems(true)).isEmpty();

    heard.remove(A);
    assertThat(problems(true))
        .satisfiesExactly(
            it -> assertThat(it).contains("majority"),
            it -> assertThat(it).contains("a was the last leader"));
  }

  @Test
  void dataThatWasNotShutDownOrDiffersIsRefused() {
    var crashed = new OfferedData("8002", 17, new Position(1, new Lsn(65)), false, 5);
    assertThat(AcceptDataPolicy.problem(B, crashed).orElseThrow())
        .contains("not shut down cleanly");

    var holders =
        new TreeMap<>(
            Map.of(A, DATA.fingerprint(), B, DATA.fingerprint(), C, crashed.fingerprint()));
    assertThat(AcceptDataPolicy.differences(holders))
        .singleElement()
        .asString()
        .contains("Leave c out");
  }

  @Test
  void anIdIsReusedOnlyToFinishItsOwnReplacement() {
    var replaced = DATA.replacement(5, List.of(B)).apply(record);

    assertThat(AcceptDataPolicy.isAccepted(B, replaced, DATA)).isTrue();
    assertThat(AcceptDataPolicy.isAccepted(B, record, DATA)).as("not stored").isFalse();
    assertThat(AcceptDataPolicy.isAccepted(C, replaced, DATA)).as("a clone").isFalse();
    assertThat(AcceptDataPolicy.isAccepted(B, replaced.withConfig(record.config(), 5_000), DATA))
        .as("a backup of this generation, restored in a later pause")
        .isFalse();
    assertThat(
            AcceptDataPolicy.isAccepted(B, DATA.replacement(6, List.of(B)).apply(replaced), DATA))
        .as("an earlier generation")
        .isFalse();
  }

  private static One member(NodeId node) {
    return new One(node).version("0.3.0");
  }

  private void hears(One member) {
    heard.put(member.status().node(), member.status());
  }

  @Test
  void thePrimaryIsTakenByAFailoverThatIsNotForced() {
    hears(member(A).primary());
    var request = AcceptDataPolicy.switchover(view(Optional.of(A))).orElseThrow();
    assertThat(request)
        .isEqualTo(
            new SwitchoverRequest(SwitchoverRequest.Kind.FAILOVER, Optional.of(A), Optional.of(B)));
  }

  private List<String> problems(boolean ignoresUnreachable) {
    return AcceptDataPolicy.problems(view(Optional.empty()), ignoresUnreachable);
  }

  private NodeView view(Optional<NodeId> leader) {
    return new NodeView(
        "main",
        Objects.requireNonNull(heard.get(B)),
        HEALTHY.detail(),
        false,
        Duration.ZERO,
        leader,
        Optional.empty(),
        heard,
        new TreeMap<>(),
        HEALTHY.configured(),
        Optional.of(record),
        Optional.empty(),
        HEALTHY.settings(),
        Duration.ZERO,
        "",
        HEALTHY.writePath(),
        HEALTHY.failovers(),
        Optional.empty());
  }
}
