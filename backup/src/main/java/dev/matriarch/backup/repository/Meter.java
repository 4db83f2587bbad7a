package dev.matriarch.backup.repository;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.status.text.Pace;
import dev.matriarch.protocol.status.text.ProgressText;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Follows the percentage of a job, and estimates its remaining time. It measures from the first
 * report on, because a checkpoint or a listing precedes the copy. For any thread.
 */
public final class Meter implements IntConsumer {
  @GuardedBy("this")
  private Optional<Pace> pace = Optional.empty();

  /** Passes the {@link #text} on after each report. */
  public static IntConsumer showing(Consumer<String> output) {
    var meter = new Meter();
    return percent -> {
      meter.accept(percent);
      output.accept(meter.text());
    };
  }

  @Override
  public synchronized void accept(int percent) {
    var now = HostClock.now();
    pace =
        Optional.of(pace.map(it -> it.after(percent, now)).orElse(Pace.startingAt(percent, now)));
  }

  public synchronized int percent() {
    return pace.map(it -> (int) it.done()).orElse(0);
  }

  public synchronized Optional<Duration> remaining() {
    return pace.flatMap(it -> it.remaining(100, HostClock.now()));
  }

  /** Such as {@code 42%, about 3 min left}. */
  public synchronized String text() {
    return ProgressText.of(percent(), remaining());
  }
}
