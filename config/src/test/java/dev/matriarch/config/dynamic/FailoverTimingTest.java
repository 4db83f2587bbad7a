package dev.matriarch.config.dynamic;

import static dev.matriarch.protocol.election.state.ElectionTiming.DEADLINE_STEP;
import static dev.matriarch.protocol.election.state.ElectionTiming.GUARDIAN_MARGIN;
import static dev.matriarch.protocol.election.state.ElectionTiming.LEASE_RESERVE;
import static dev.matriarch.protocol.election.state.ElectionTiming.PROMOTION_NEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.etcd.EtcdTiming;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the inequalities that {@link ElectionTiming} states. */
class FailoverTimingTest {
  /** Seconds: below, at and above each limit, up to the longest duration that is read. */
  private static final List<Double> VALUES =
      List.of(0.0, 0.02, 0.25, 0.3, 1.0, 2.0, 2.0019, 5.0, 30.0, 3600.0, 3660 * 86_400.0);

  private static final List<DynamicSettings> SETTINGS =
      combinations("ttl", "heartbeat", "suspicion", "fence_timeout");

  @Test
  void theLeaseEndsBeforeItsGrantsIfClocksDifferByOnePercent() {
    forAllSettings(it ->
        assertThat(timing(it).lease(it.ttl().toMillis()))
            .isLessThanOrEqualTo(it.ttl().multipliedBy(99).dividedBy(100)));
  }

  @Test
  void theGuardianKillsThePrimaryBeforeTheLeaseEnds() throws IOException {
    assertThat(guardianConstant("stop_margin_ms")).isEqualTo(GUARDIAN_MARGIN);
    assertThat(guardianConstant("kill_after_ms")).isLessThan(GUARDIAN_MARGIN);
  }

  @Test
  void twoLostHeartbeatsDoNotStopThePrimary() {
    forAllSettings(it -> {
      var heartbeat = timing(it).heartbeat();
      assertThat(heartbeat.multipliedBy(4).plus(LEASE_RESERVE))
          .isLessThanOrEqualTo(it.ttl())
          .isLessThanOrEqualTo(timing(it).fenceTimeout().orElse(it.ttl()));
      assertThat(heartbeat.multipliedBy(3)).isLessThan(untilGuardianStops(lease(it)));
    });
  }

  @Test
  void twoLostRenewalsInEtcdDoNotStopThePrimary() {
    for (var it : combinations("ttl", "loop_wait")) {
      var etcd =
          new EtcdTiming(it.ttl(), it.loopWait(), ElectionTiming.DRIFT, it.synchronous().mode());
      assertThat(etcd.renewal().multipliedBy(3))
          .as("%s", etcd)
          .isLessThan(untilGuardianStops(etcd.lease(it.ttl())));
    }
  }

  @Test
  void aPromotionCanBeginAfterARenewal() {
    forAllSettings(it -> assertThat(PROMOTION_NEEDS).isLessThan(untilGuardianStops(lease(it))));
  }

  @Test
  void oneLostHeartbeatStartsNoElectionAndRemovesNoAddress() {
    forAllSettings(it -> {
      var timing = timing(it);
      assertThat(timing.heartbeat().multipliedBy(3)).isLessThanOrEqualTo(timing.suspicion());
      assertThat(timing.heartbeat().multipliedBy(2))
          .isLessThan(timing.lease(timing.suspicion().toMillis()));
    });
  }

  @Test
  void aStandbyPreparesForAnElectionOnlyAfterALateHeartbeat() {
    forAllSettings(it -> {
      var timing = timing(it);
      assertThat(timing.overdue())
          .isGreaterThan(timing.heartbeat())
          .isLessThanOrEqualTo(timing.needsPositionAfter());
      assertThat(timing.needsPositionAfter()).isLessThan(timing.suspicion());
    });
  }

  @Test
  void aStandbyIsGivenUpAfterAHeartbeatAndNoLaterThanALeader() {
    forAllSettings(it ->
        assertThat(timing(it).standbyTimeout())
            .isGreaterThan(timing(it).heartbeat())
            .isLessThanOrEqualTo(timing(it).suspicion()));
  }

  @Test
  void aLostMessageIsResentWithinItsRound() {
    forAllSettings(it -> assertThat(timing(it).resend()).isLessThan(timing(it).roundTimeout()));
  }

  private static void forAllSettings(Consumer<DynamicSettings> check) {
    for (var settings : SETTINGS) {
      try {
        check.accept(settings);
      } catch (AssertionError e) {
        throw new AssertionError("ttl %s, %s".formatted(settings.ttl(), settings.detection()), e);
      }
    }
  }

  /** The settings that result if each key is absent, or has any of the values. */
  private static List<DynamicSettings> combinations(String... keys) {
    var configurations = new ArrayList<Map<String, Object>>(List.of(Map.of()));
    for (var key : keys) {
      for (var without : List.copyOf(configurations)) {
        for (var value : VALUES) {
          var with = new HashMap<>(without);
          with.put(key, value);
          configurations.add(with);
        }
      }
    }
    return configurations.stream().map(it -> DynamicSettingsReader.read(it).settings()).toList();
  }

  private static ElectionTiming timing(DynamicSettings settings) {
    return ElectionTiming.of(settings.detection());
  }

  /** The lease in synchronous mode, which is never longer than otherwise. */
  private static Duration lease(DynamicSettings settings) {
    var whole = timing(settings).lease(settings.ttl().toMillis());
    return Collections.min(List.of(whole, timing(settings).fenceTimeout().orElse(whole)));
  }

  /** How long the guardian lets the primary run after a renewal, at least. */
  private static Duration untilGuardianStops(Duration lease) {
    return lease.minus(DEADLINE_STEP).minus(GUARDIAN_MARGIN);
  }

  private static Duration guardianConstant(String name) throws IOException {
    var script = Files.readString(Path.of("../deploy/src/main/dist/libexec/guardian"));
    var value = Pattern.compile(" " + name + "=(\\d+)").matcher(script).results().findFirst();
    return Duration.ofMillis(Long.parseLong(value.orElseThrow().group(1)));
  }
}
