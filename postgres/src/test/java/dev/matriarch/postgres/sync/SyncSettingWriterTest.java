package dev.matriarch.postgres.sync;

import static dev.matriarch.postgres.sync.SyncScene.A;
import static dev.matriarch.postgres.sync.SyncScene.B;
import static dev.matriarch.postgres.sync.SyncScene.BOTH;
import static dev.matriarch.postgres.sync.SyncScene.FOR_B;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The results of the only writer of {@code synchronous_standby_names}, including its failures. */
@Tag("postgres")
class SyncSettingWriterTest {
  private static SyncScene scene;
  private SyncSettingWriter hand;

  @BeforeAll
  static void open() throws Exception {
    scene = new SyncScene();
  }

  @AfterAll
  static void close() throws Exception {
    scene.thaw();
    scene.close();
  }

  @BeforeEach
  void anew() throws Exception {
    scene.settle();
    hand = SyncScene.agent(scene.primary).resources().syncSetting();
  }

  @Test
  void theStateIsUnknownBeforeTheFirstObservation() throws Exception {
    assertThat(hand.state()).isEqualTo(SyncState.UNKNOWN);
    assertThat(hand.standbys()).isEmpty();
    look();
    assertThat(hand.state().observed()).isTrue();
    assertThat(hand.state().possible()).containsExactly(StandbyNames.NONE);
  }

  @Test
  void theSettingIsManagedFromTheFirstChangeOn() throws Exception {
    scene.forgetSetting();
    assertThat(hand.isManaged()).isFalse();
    assertThat(hand.forConfiguration()).isEmpty();
    inForce(hand.apply(StandbyNames.NONE));
    assertThat(hand.isManaged()).isTrue();
    assertThat(hand.forConfiguration()).contains(StandbyNames.NONE);
  }

  @Test
  void standbysAreWatchedFromAChangeUntilItIsProven() throws Exception {
    look();
    assertThat(hand.isWatching()).as("nothing was brought by this hand").isFalse();
    scene.freezeReceiver();
    inForce(hand.apply(FOR_B));
    look();
    assertThat(hand.isWatching()).isTrue();
    assertThat(hand.state().proven()).as("the standby is silent").isEmpty();
    scene.thaw();
    untilProven();
    assertThat(hand.state().provenSet(A)).contains(BOTH);
  }

  /** The connection stays open between observations, and can be terminated at any time. */
  @Test
  void aConnectionThatWasCutIsReplacedAndProvesNothing() throws Exception {
    inForce(hand.apply(FOR_B));
    untilProven();
    var sessions = " FROM pg_stat_activity WHERE application_name = 'Patroni'";
    scene.primary.execute("SELECT pg_terminate_backend(pid)" + sessions);
    TestHost.eventually(
        "it has ended", () -> scene.primary.answers("SELECT count(*)" + sessions, "0"));
    look();
    assertThat(hand.state().proven()).as("nothing was seen").isEmpty();
    assertThat(hand.state().possible()).containsExactly(FOR_B);
    assertThat(hand.standbys()).as("as seen last").hasSize(1);
    assertThat(hand.isWatching()).isFalse();
    look();
    assertThat(hand.standbys()).hasSize(1);
    inForce(hand.apply(FOR_B));
    untilProven();
  }

  @Test
  void forgettingTheStandbysAlsoDropsThoseThatDisconnected() throws Exception {
    look();
    assertThat(hand.standbys())
        .singleElement()
        .satisfies(it -> {
          assertThat(it.incarnation()).isEqualTo(B);
          assertThat(it.streaming()).isTrue();
        });
    scene.stopStandby();
    TestHost.eventually(
        "it is missed",
        () -> {
          look();
          return hand.standbys().getFirst().suspectedSince().isPresent();
        });
    hand.forget();
    assertThat(hand.standbys()).isEmpty();
    look();
    assertThat(hand.standbys()).as("by this leadership it was never seen").isEmpty();
    scene.startStandby();
  }

  @Test
  void allPossibleValuesAreReportedDuringAChange() throws Exception {
    look();
    scene.freezeCheckpointer();
    var change = CompletableFuture.supplyAsync(() -> hand.apply(FOR_B), Thread::startVirtualThread);
    TestHost.eventually("it has begun", () -> hand.state().possible().size() > 1);
    assertThat(hand.state().possible()).containsExactly(StandbyNames.NONE, StandbyNames.HOLD);
    assertThat(hand.state().requested()).isEqualTo(FOR_B);
    // The configuration file is derived from the stored state, so that is written first.
    TestHost.eventually(
        "it is on disk", () -> hand.forConfiguration().equals(Optional.of(StandbyNames.HOLD)));
    assertThat(change).as("nobody had to wait for it").isNotDone();
    scene.thaw();
    inForce(change.get(10, TimeUnit.SECONDS));
    assertThat(hand.state().possible()).containsExactly(FOR_B);
  }

  @Test
  void withoutBinariesNothingIsChangedAndTheReasonIsReported(@TempDir Path empty) throws Exception {
    var settings = withPrograms(scene.primary.settings(), empty);
    var control = Files.createDirectory(empty.resolve("control"));
    var without =
        new SyncSettingWriter(() -> settings, new PostgresInstallation(settings), control);
    var reason = "could not find the PostgreSQL binaries";
    assertThat(without.apply(FOR_B)).isEqualTo(new SyncSettingRollout.Result.NotYet(reason));
    assertThat(without.prepareStandby(FOR_B))
        .isEqualTo(new SyncSettingRollout.Result.NotYet(reason));
    assertThat(without.beforeStart(FOR_B)).isEqualTo(new Outcome.Failed(reason));
    assertThat(without.state()).isEqualTo(SyncState.UNKNOWN);
    assertThat(without.isManaged()).isFalse();
    assertThat(scene.shown()).isEmpty();
  }

  private static PostgresSettings withPrograms(PostgresSettings of, Path directory) {
    return of.withBinDir(Optional.of(directory));
  }

  private void look() {
    hand.observe(Duration.ofNanos(HostClock.bootNanos()));
  }

  private void untilProven() throws Exception {
    TestHost.eventually(
        "all is there",
        () -> {
          look();
          return hand.state().proven().equals(Optional.of(FOR_B));
        });
  }

  private static void inForce(SyncSettingRollout.Result result) {
    assertThat(result).isInstanceOf(SyncSettingRollout.Result.InEffect.class);
  }
}
