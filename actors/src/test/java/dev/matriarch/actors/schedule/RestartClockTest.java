package dev.matriarch.actors.schedule;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.file.ScheduledRestartFile;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.RestartRequest.Role;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses real files; the test plays the actor. */
class RestartClockTest {
  private static final Instant DUE = Instant.parse("2027-03-14T01:00:00Z");
  private static final ScheduledRestart PLANNED =
      new ScheduledRestart(
          "2027-03-14T02:00:00+01:00",
          new RestartRequest(
              new Conditions(Optional.of(Role.REPLICA), Optional.of(170_002), true),
              Optional.of(Duration.ofSeconds(90))));

  @TempDir private Path control;
  private final BlockingQueue<RestartClock.FileResult> mail = new LinkedBlockingQueue<>();
  private final Latest<Optional<ScheduledRestart>> shown = new Latest<>(Optional.empty());
  private final List<OperatorAnswer> answers = new ArrayList<>();
  private final List<RestartRequest> begun = new ArrayList<>();

  private void receive(RestartClock clock) throws InterruptedException {
    clock.onFile(requireNonNull(mail.poll(10, TimeUnit.SECONDS), "nothing has come back"));
  }

  /** As when an agent starts. */
  private RestartClock clock() throws InterruptedException {
    var clock = new RestartClock(new ScheduledRestartFile(control), shown, mail::add);
    receive(clock);
    return clock;
  }

  private void change(RestartClock clock, Optional<ScheduledRestart> wanted) {
    clock.change(new RestartSchedule(wanted), answers::add);
  }

  private String said() {
    return answers.removeLast().text();
  }

  @Test
  void aScheduledRestartSurvivesAnAgentRestartAndRunsOnce() throws Exception {
    var before = clock();
    change(before, Optional.of(PLANNED));
    receive(before);
    assertThat(said()).isEqualTo("Restart scheduled");
    change(before, Optional.of(PLANNED));
    assertThat(said()).isEqualTo("Another restart is already scheduled");
    shown.set(Optional.empty());

    var clock = clock();
    assertThat(shown.get()).contains(PLANNED);
    clock.look(false, InstantSource.fixed(DUE.minusSeconds(1)), begun::add);
    assertThat(mail).isEmpty();
    clock.look(false, InstantSource.fixed(DUE), begun::add);
    clock.look(false, InstantSource.fixed(DUE), begun::add);
    assertThat(begun).as("not before the disk has forgotten it").isEmpty();
    receive(clock);
    assertThat(control).isEmptyDirectory();
    clock.look(false, InstantSource.fixed(DUE), begun::add);
    assertThat(begun).containsExactly(PLANNED.request());
    assertThat(shown.get()).isEmpty();
  }

  @Test
  void aScheduledRestartCanBeCanceled() throws Exception {
    var clock = clock();
    change(clock, Optional.empty());
    assertThat(said()).isEqualTo("no restarts are scheduled");
    change(clock, Optional.of(PLANNED));
    receive(clock);
    change(clock, Optional.empty());
    receive(clock);
    assertThat(said()).isEqualTo("scheduled restart deleted");
    assertThat(shown.get()).isEmpty();
    assertThat(control).isEmptyDirectory();
  }

  @Test
  void anAgentThatWasAwayLetsItBe() throws Exception {
    new ScheduledRestartFile(control).write(Optional.of(PLANNED));
    var clock = clock();
    clock.look(false, InstantSource.fixed(DUE.plusSeconds(60)), begun::add);
    receive(clock);
    assertThat(begun).isEmpty();
    assertThat(shown.get()).isEmpty();
    assertThat(control).isEmptyDirectory();
  }

  @Test
  void aRestartThatASlowDiskDelaysTooLongIsSkipped() throws Exception {
    new ScheduledRestartFile(control).write(Optional.of(PLANNED));
    var time = new Latest<>(DUE);
    var clock = clock();
    clock.look(false, time::get, begun::add);
    time.set(DUE.plusSeconds(60));
    receive(clock);
    assertThat(begun).isEmpty();
  }

  @Test
  void aDamagedFileRestartsNothing() throws Exception {
    new ScheduledRestartFile(control).write(Optional.of(PLANNED));
    var file = control.resolve("scheduled-restart");
    var text = Files.readString(file);
    for (var broken :
        List.of("", text.substring(0, text.length() - 3), text.replace("request", "x"))) {
      Files.writeString(file, broken);
      var clock = clock();
      clock.look(false, InstantSource.fixed(DUE), begun::add);
      assertThat(shown.get()).as(broken).isEmpty();
      assertThat(mail).isEmpty();
    }
  }

  @Test
  void aRestartThatCannotBeSavedIsNotScheduled() throws IOException, InterruptedException {
    var clock = clock();
    Files.delete(control);
    change(clock, Optional.of(PLANNED));
    receive(clock);
    assertThat(said()).startsWith("nothing was changed: ");
    assertThat(shown.get()).isEmpty();
    Files.createDirectory(control);
  }
}
