package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.HaView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The supervisor's link to a real guardian, with a sleeping process as the postmaster. */
@Tag("timing")
class GuardianLinkTest {
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Path PROGRAM =
      Path.of("../deploy/src/main/dist/libexec/guardian").toAbsolutePath().normalize();

  private final GuardianLink link = new GuardianLink();
  private Path root;
  private GuardianHome home;
  private Guardian guardian;

  @BeforeEach
  void start() throws IOException {
    root = Files.createTempDirectory("matriarch-link");
    var data = Files.createDirectory(root.resolve("data"));
    home = new GuardianHome(PROGRAM, root.resolve("control"), data);
    guardian =
        watching(
            Guardian.start(
                new PostmasterLaunch(
                    home,
                    OsUser.of(root),
                    List.of("sleep", "1000"),
                    Map.of(),
                    Optional.of(now().plus(TTL).toMillis()))));
    link.watch(guardian, Optional.of(now().plus(TTL)));
  }

  @AfterEach
  void end() throws Exception {
    link.detach();
    signal("KILL", guardian.postmaster());
    Guardian.find(home.controlDir())
        .ifPresent(it -> {
          it.close();
          signal("KILL", it.process());
        });
    signal("KILL", guardian.process());
    var _ = new ProcessBuilder("rm", "-rf", root.toString()).start().waitFor();
  }

  private static Guardian watching(Guardian.Start start) {
    return switch (start) {
      case Guardian.Start.Watching(var it) -> it;
      case Guardian.Start.NotStarted(var reason) -> throw new AssertionError(reason);
    };
  }

  private static void signal(String name, ProcessId process) {
    if (process.alive()) {
      try {
        var _ =
            new ProcessBuilder("kill", "-" + name, Integer.toString(process.pid()))
                .start()
                .waitFor();
      } catch (IOException | InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private static Duration now() {
    return Duration.ofNanos(HostClock.bootNanos());
  }

  private boolean renew() {
    return link.send(new GuardianRules.Order.StopBefore(now().plus(TTL), TTL, Duration.ZERO));
  }

  /**
   * Renews the deadline, as the leader does, until the link reports that the guardian is not
   * reading.
   */
  private Duration untilNobodyListens(Duration atMost) {
    var began = now();
    while (renew()) {
      assertThat(now().minus(began)).isLessThan(atMost);
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
    }
    return now().minus(began);
  }

  @Test
  void withoutAClockForItsLeaseANodeMustNotLead() {
    assertThat(link.obstacle(TTL)).isEmpty();

    link.use(new GuardianClock.Unrelated("no clock"));

    assertThat(link.obstacle(TTL)).contains("no clock");
  }

  @Test
  void aKilledGuardianIsNoticedWithoutWritingToIt() {
    assertThat(renew()).isTrue();
    signal("KILL", guardian.process());
    var began = now();
    while (link.send(new GuardianRules.Order.Nothing())) {
      assertThat(now().minus(began)).isLessThan(Duration.ofMillis(300));
      LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
    }
    assertThat(guardian.postmaster().alive()).isTrue();
  }

  @Test
  void aStoppedGuardianIsNoticedAndReplaced() {
    assertThat(renew()).isTrue();
    signal("STOP", guardian.process());

    assertThat(untilNobodyListens(Duration.ofSeconds(3))).isLessThan(Duration.ofSeconds(2));

    link.detach();
    var next =
        watching(
            Guardian.adopt(home, guardian.postmaster(), Optional.of(now().plus(TTL).toMillis())));
    link.watch(next, Optional.empty());
    assertThat(guardian.alive()).isFalse();
    assertThat(renew()).isTrue();
    assertThat(guardian.postmaster().alive()).isTrue();
  }

  @Test
  void aStoppedGuardianOfAStandbyIsNoticedToo() {
    assertThat(link.send(new GuardianRules.Order.LetRun())).isTrue();
    signal("STOP", guardian.process());
    var began = now();
    while (link.send(new GuardianRules.Order.LetRun())) {
      assertThat(now().minus(began)).isLessThan(Duration.ofSeconds(5));
      LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
    }
  }

  @Test
  void aGuardianThatExitsWithPostgresIsNotReportedAsLost() {
    signal("KILL", guardian.postmaster());
    var began = now();
    while (!guardian.hasExited()) {
      assertThat(now().minus(began)).isLessThan(Duration.ofSeconds(5));
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
    }

    assertThat(renew()).isTrue();
    assertThat(link.postmasterRuns()).isFalse();
  }

  @Test
  void aGuardianThatReadsItsPipeIsNeverReportedAsStuck() {
    var until = now().plusSeconds(3);
    while (now().compareTo(until) < 0) {
      assertThat(renew()).isTrue();
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
  }

  @Test
  void withoutAGuardianNothingIsProtected() {
    assertThat(link.protects()).isTrue();
    link.detach();
    assertThat(link.protects()).isFalse();
  }

  @Test
  void withoutTheRequiredWatchdogNothingIsPromoted() {
    assertThat(renew()).isTrue();
    assertThat(link.deadline(now())).isInstanceOf(HaView.GuardianDeadline.In.class);
    link.use(
        new Watchdog(
            new WatchdogSettings(
                WatchdogSettings.Mode.REQUIRED,
                root.resolve("no-device"),
                Duration.ofSeconds(-1),
                true)));

    assertThat(renew()).isTrue();

    assertThat(link.deadline(now())).isEqualTo(new HaView.GuardianDeadline.None());
    assertThat(link.obstacle(TTL).orElseThrow()).contains("no-device");
    assertThat(link.protects()).isFalse();
  }

  @Test
  void aStandbyMayBePromotedOnceTheGuardianHasTheRequiredWatchdog() throws Exception {
    link.use(
        new Watchdog(
            new WatchdogSettings(
                WatchdogSettings.Mode.REQUIRED,
                Files.createFile(root.resolve("device")),
                Duration.ofSeconds(-1),
                true)));
    var began = now();
    while (!(link.deadline(now()) instanceof HaView.GuardianDeadline.In)) {
      assertThat(renew()).isTrue();
      assertThat(now().minus(began)).isLessThan(Duration.ofSeconds(5));
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
    assertThat(link.protects()).isTrue();
  }
}
