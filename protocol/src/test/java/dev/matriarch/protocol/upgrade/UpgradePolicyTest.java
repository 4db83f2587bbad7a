package dev.matriarch.protocol.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The member a leads; a commit needs two copies. */
class UpgradePolicyTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final NodeView HEALTHY = Members.healthy().view();

  private static NodeView view(One... others) {
    var members = new TreeMap<NodeId, MemberStatus>();
    members.put(A, new One(A).primary().version("0.3.0").status());
    Stream.of(others)
        .map(it -> it.version("0.3.0").status())
        .forEach(it -> members.put(it.node(), it));
    return new NodeView(
        "main",
        members.get(A),
        HEALTHY.detail(),
        true,
        Duration.ZERO,
        Optional.of(A),
        Optional.empty(),
        members,
        new TreeMap<>(),
        HEALTHY.configured(),
        HEALTHY.record(),
        Optional.empty(),
        HEALTHY.settings(),
        Duration.ZERO,
        "",
        HEALTHY.writePath(),
        HEALTHY.failovers(),
        Optional.empty());
  }

  private static UpgradePlan plan(NodeView view, String... keep) {
    return UpgradePolicy.plan(
        view, new UpgradeRequest.Options(99, Stream.of(keep).findFirst(), 300, false), 1, "");
  }

  @Test
  void theStandbyThatIsLeastFitToLeadIsKept() {
    var view = view(new One(B), new One(C).tags(Map.of("nofailover", true)));

    assertThat(plan(view).kept()).contains(C);
    assertThat(plan(view).linked()).containsExactly(B);
    assertThat(UpgradePolicy.problems(view, plan(view))).isEmpty();
    assertThat(plan(view, "none").linked()).containsExactly(B, C);
    assertThat(UpgradePolicy.problems(view, plan(view, "a")))
        .singleElement()
        .asString()
        .contains("not a standby");
  }

  @Test
  void aDelayedReplicaIsNeitherKeptNorLinked() {
    var view = view(new One(B), new One(C).tags(Map.of(Tags.DELAY, "1h")));

    assertThat(UpgradePolicy.problems(view, plan(view)))
        .singleElement()
        .asString()
        .contains("--keep none");
    assertThat(plan(view, "none").linked()).containsExactly(B);
  }

  @Test
  void strictModeNeedsALinkedStandbyThatMayBeSynchronous() {
    var policy =
        new SyncPolicy(SyncMode.QUORUM, false, 1, OptionalLong.empty(), Duration.ZERO)
            .with(Strictness.AFTER_FIRST_STANDBY);
    var set = new SyncSet(Set.of(new Incarnation(A, 1), new Incarnation(B, 1)), 2);
    var view =
        view(new One(B), new One(C).tags(Map.of("nosync", true)))
            .withSettings(HEALTHY.settings().withSynchronous(policy))
            .withRecord(HEALTHY.record().map(it -> it.withSync(Optional.of(set))));

    assertThat(UpgradePolicy.problems(view, plan(view))).isEmpty();
    assertThat(UpgradePolicy.problems(view, plan(view, "b")))
        .singleElement()
        .asString()
        .contains("synchronous_mode_strict");
  }

  @Test
  void everyMemberMustBeReachable() {
    var view = view(new One(B));

    assertThat(UpgradePolicy.problems(view, plan(view, "none")))
        .singleElement()
        .asString()
        .contains("c is unreachable");
  }

  @Test
  void aStandbyWithOtherTableFilesIsNeverLinked() {
    var view = view(new One(B), new One(C).tags(Map.of("nofailover", true)));
    var usual = UpgradePolicy.plan(view, plan(view).options(), 1, "", Set.of(B));
    var keepNone = UpgradePolicy.plan(view, plan(view, "none").options(), 1, "", Set.of(B));

    assertThat(usual.kept()).contains(B);
    assertThat(usual.linked()).containsExactly(C);
    assertThat(keepNone.linked()).containsExactly(C);
  }
}
