package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.guardian.GuardianClock.Reading;
import dev.matriarch.postgres.os.OsUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lease expires on time even if the guardian and the agent read different clocks. */
@Tag("timing")
class GuardianClockTest {
  /** Half a second of it must be left when the postmaster starts. */
  private static final Duration LEASE = Duration.ofSeconds(2);

  private Path root;
  private ContainerClock container;

  @BeforeEach
  void start() throws IOException {
    root = TestPlace.directory("matriarch-clock");
    container = new ContainerClock(Files.createFile(root.resolve("uptime")));
  }

  @AfterEach
  void end() throws IOException {
    container.close();
    TestInstance.run(Optional.empty(), "rm", "-rf", root.toString());
  }

  @Test
  void theClockOffsetComesFromTheFastestReading() {
    var paused = new Reading(1_000_000, 100_000, 1_007_000);
    var quick = new Reading(1_007_003, 107_000, 1_007_004);

    var clock = GuardianClock.relate(List.of(paused, quick));

    assertThat(clock).isEqualTo(new GuardianClock.Related(900_004));
    assertThat(clock.obstacle()).isEmpty();
  }

  @Test
  void aClockThatMovesInWholeSecondsOrJumpsIsRefused() {
    var seconds =
        List.of(
            new Reading(1_000_100, 100_000, 1_000_101), new Reading(1_000_190, 100_000, 1_000_191));
    var jump =
        List.of(
            new Reading(1_000_100, 100_000, 1_000_101), new Reading(1_000_105, 5_000, 1_000_106));

    assertThat(GuardianClock.relate(seconds).obstacle().orElseThrow()).contains("/proc/uptime");
    assertThat(GuardianClock.relate(jump).obstacle()).isPresent();
  }

  @Test
  void theGuardiansClockHasNoOffsetOnThisHost() {
    assertThat(GuardianClock.measure()).isEqualTo(new GuardianClock.Related(0));
  }

  @Test
  void aPrimaryEndsWithItsLeaseInAContainerThatIsYoungerThanItsHost() throws Exception {
    var end = TestInstance.in(LEASE);
    var started = start(end);

    assertThat(TestInstance.endOf(started)).isBetween(end - 700, end);
  }

  /** A deadline in the host's uptime is hours ahead in the container's. */
  @Test
  void aGuardianThatIsFoundGetsItsDeadlineInTheContainersClock() throws Exception {
    start(TestInstance.in(Duration.ofHours(1))).close();

    var found = container.inside(() -> Guardian.find(root.resolve("control")).orElseThrow());
    var end = TestInstance.in(Duration.ofSeconds(1));

    assertThat(found.setDeadline(end)).isEqualTo(Guardian.SendResult.DELIVERED);
    assertThat(TestInstance.endOf(found)).isBetween(end - 700, end);
  }

  @Test
  void aClockThatGoesBackEndsTheLease() throws Exception {
    var started = start(TestInstance.in(Duration.ofHours(1)));

    container.show("0000005.00 0.00\n");

    TestInstance.awaitEnd(started.postmaster());
    TestInstance.awaitEnd(started.process());
    assertThat(Files.readString(root.resolve("control/guardian.log")))
        .contains("/proc/uptime reads '0000005.00'");
  }

  @Test
  void noPrimaryStartsWhereTheClockCannotBeRead() throws Exception {
    container.show("100.0 0.0\n");

    var reason = TestInstance.reasonOf(container.inside(() -> launch(TestInstance.in(LEASE))));

    assertThat(reason)
        .contains("/proc/uptime, and it contains '100.0 0.0'", "restart the container");
  }

  private Guardian start(long deadline) throws Exception {
    return TestInstance.watching(container.inside(() -> launch(deadline)));
  }

  /** Starts a guardian with a sleeping process as its postmaster. */
  private Guardian.Start launch(long deadline) throws IOException {
    var home =
        new GuardianHome(
            TestInstance.GUARDIAN,
            root.resolve("control"),
            Files.createDirectories(root.resolve("data")));
    return Guardian.start(
        new PostmasterLaunch(
            home, OsUser.of(root), List.of("sleep", "60"), Map.of(), Optional.of(deadline)));
  }
}
