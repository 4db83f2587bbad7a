package dev.matriarch.multijvm.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.os.Choice;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SettingsTest {
  @Test
  void theCommandToReplaySaysAllThatTheScheduleDependsOn() {
    var settings =
        new Settings(
            17,
            Mode.ON,
            new Members(5, 2),
            Duration.ofMinutes(9),
            3,
            100,
            2,
            List.of(FaultKind.LINK_DOWN, FaultKind.AGENT_KILLED),
            new TreeMap<>(Map.of("ttl", "7")));
    assertThat(settings.replay(12))
        .isEqualTo(
            "multi-jvm-tests/chaos --minutes 23 --seed 17 --nodes 5 --mode on --overlap 2"
                + " --witnesses 2 --first 3 --rounds 10 --faults agent-killed,link-down --set"
                + " ttl=7");
  }

  @Test
  void theReplayCommandNamesAllFaultsBecauseANewOneWouldChangeTheSchedule() {
    assertThat(Settings.of(1, Mode.QUORUM, new Members(3, 0), Duration.ofMinutes(1)).replay(4))
        .contains("--first 1 --rounds 4 --faults agent-killed,")
        .endsWith(",short-network-outage");
  }

  @Test
  void theModesHaveTheirDocumentedOptions() {
    assertThat(Choice.options(Mode.values())).containsExactly("off", "on", "quorum", "strict");
  }

  @Test
  void ofFiveMembersTwoMayBeLostAtAMoment() {
    var settings = Settings.of(1, Mode.STRICT, new Members(5, 0), Duration.ofMinutes(1)).cluster();
    assertThat(settings.dynamic())
        .containsEntry("synchronous_mode", "quorum")
        .containsEntry("synchronous_mode_strict", "true")
        .containsEntry("synchronous_node_count", "2");
  }

  @Test
  void threeDatabaseMembersTakeTheirDefaultStrictnessFromTheShippedExample() {
    var key = "synchronous_mode_strict";
    var three = Settings.of(1, Mode.QUORUM, new Members(3, 0), Duration.ofMinutes(1));
    var two = Settings.of(1, Mode.QUORUM, new Members(3, 1), Duration.ofMinutes(1));
    assertThat(three.withDefaultStrictness().replay(1))
        .endsWith("--set %s=%s".formatted(key, ClusterSettings.shipped(key)));
    assertThat(two.withDefaultStrictness()).isEqualTo(two);
  }

  @Test
  void onlyAClusterThatIsNotStrictMayCommitAlone() {
    var members = new Members(3, 0);
    assertThat(Settings.of(1, Mode.QUORUM, members, Duration.ZERO).commitsAlone()).isTrue();
    assertThat(Settings.of(1, Mode.STRICT, members, Duration.ZERO).commitsAlone()).isFalse();
  }

  @Test
  void onlyARunWithShortDisturbancesHasTheDefaultTiming() {
    var all = Settings.of(1, Mode.QUORUM, new Members(3, 0), Duration.ofMinutes(1));
    assertThat(all.cluster().dynamic()).containsEntry("ttl", "15").doesNotContainKey("suspicion");
    assertThat(all.only(List.of(FaultKind.MUTE)).cluster().dynamic()).containsEntry("ttl", "5");
  }

  @Test
  void anOldPrimaryMayAnswerUntilItsLeaseOrItsFenceTimeoutEnds() {
    assertThat(staleReads(Mode.QUORUM, Map.of("ttl", "20"))).hasSeconds(22);
    assertThat(staleReads(Mode.QUORUM, Map.of("ttl", "20", "fence_timeout", "3"))).hasSeconds(5);
    assertThat(staleReads(Mode.OFF, Map.of("fence_timeout", "3"))).hasSeconds(7);
  }

  private static Duration staleReads(Mode mode, Map<String, String> set) {
    var kinds = List.of(FaultKind.ISOLATED);
    return new Settings(
            1, mode, new Members(3, 0), Duration.ZERO, 1, 1, 1, kinds, new TreeMap<>(set))
        .promises()
        .staleReads();
  }

  @Test
  void aWitnessIsNoCopy() {
    assertThat(new Members(3, 1).copies()).isEqualTo(1);
    assertThat(new Members(5, 1).copies()).isEqualTo(2);
    assertThat(new Members(5, 2).copies()).isEqualTo(2);
    assertThat(new Members(7, 3).copies()).isEqualTo(3);
    assertThat(new Members(4, 2).copies()).isEqualTo(1);
  }

  @Test
  void strictlySynchronousMembersThatAreAllNeededCannotMissOne() {
    assertThat(new Members(3, 1).canMissOne(Mode.STRICT)).isFalse();
    assertThat(new Members(3, 0).canMissOne(Mode.STRICT)).isTrue();
    assertThat(new Members(3, 1).canMissOne(Mode.QUORUM)).isTrue();
  }

  @Test
  void noBoundForAnOutageIsShorterThanALeaseAndAnElection() {
    assertThat(FaultKind.values())
        .allSatisfy(it ->
            assertThat(Bounds.outage(it, Bounds.LEASE))
                .isGreaterThan(Bounds.LEASE.multipliedBy(2))
                .isLessThanOrEqualTo(Bounds.writable(Bounds.LEASE)));
  }
}
