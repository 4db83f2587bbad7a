package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static dev.matriarch.protocol.explain.Members.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.explain.Explanation.Limits;
import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class OlderPatroniTest {
  /** Member a holds the lease in etcd; b and c run Patroni. */
  private static Members mixed() {
    var members = healthy().hears(new One(B).patroni("3.0.2")).hears(new One(C).patroni("4.0.0"));
    members.voters = new VoterSet(new TreeMap<>());
    return members;
  }

  @Test
  void aPatroniThatReportsNoReplicationStateIsNotShownAsNotStreaming() {
    var silent = mixed().hears(new One(B).patroni("3.0.2").broken());
    assertThat(ClusterConditions.of(silent.view(), limits(SyncMode.OFF), NOW)).isEmpty();
    var telling = mixed().hears(new One(C).patroni("4.0.0").broken());
    assertThat(ClusterConditions.of(telling.view(), limits(SyncMode.OFF), NOW))
        .extracting(Condition::text)
        .containsExactly("c is not streaming");
  }

  private static Limits limits(SyncMode mode) {
    return new Limits(
        100, new SyncPolicy(mode, false, 1, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD));
  }

  private static List<Condition> warnings(Members members) {
    return ClusterConditions.of(members.view(), limits(SyncMode.QUORUM), NOW).stream()
        .filter(it -> it.has(ConditionCode.OLDER_PATRONI))
        .toList();
  }

  @Test
  void agentsOfOursKnowTheMode() {
    var ours = mixed().hears(new One(B));
    assertThat(warnings(ours)).isEmpty();
    var unreadable = mixed().hears(new One(B).patroni(""));
    assertThat(warnings(unreadable)).isEmpty();
    var elected = healthy().hears(new One(B).patroni("0.1.0"));
    assertThat(warnings(elected)).isEmpty();
  }

  @Test
  void aPatroniWithoutQuorumModeIsReportedWithAdvice() {
    var explained = Explanation.of(mixed().view(), limits(SyncMode.QUORUM), NOW).members();
    assertThat(explained.get(1).candidate().because())
        .endsWith(
            "; Patroni 3.0.2 treats synchronous_mode quorum as off, so its promotion can lose"
                + " acknowledged commits. Set synchronous_mode to on, or replace the Patroni"
                + " agent");
    assertThat(explained.get(2).candidate().because()).doesNotContain("Patroni");
    assertThat(ClusterConditions.of(mixed().view(), limits(SyncMode.QUORUM), NOW))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text())
              .isEqualTo(
                  "b can lose acknowledged commits if it is promoted:"
                      + " Patroni 3.0.2 treats synchronous_mode quorum as off");
          assertThat(it.advice())
              .contains("Set synchronous_mode to on, or replace the Patroni agent");
        });
    assertThat(ClusterConditions.of(mixed().view(), limits(SyncMode.PRIORITY), NOW)).isEmpty();
  }
}
