package dev.matriarch.app.client;

import static java.time.temporal.ChronoUnit.MINUTES;

import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The option {@code --scheduled}. */
public final class ScheduleOption {
  @Option(
      names = "--scheduled",
      paramLabel = "TIME",
      description =
          "Schedule the operation for TIME, such as 2027-03-14T02:00+01:00 (default: now).")
  private Optional<String> scheduled = Optional.empty();

  /**
   * The time in ISO 8601 with a zone; empty for now.
   *
   * @throws CliFailure if the time is invalid
   */
  public Optional<String> at() {
    return at(scheduled.orElse("now"));
  }

  private static Optional<String> at(String text) {
    return switch (ScheduledTime.parse(text, Instant.now())) {
      case ScheduledTime.Now() -> Optional.empty();
      case ScheduledTime.Later(var at) -> Optional.of(at);
      case ScheduledTime.Invalid(_, var why) -> throw new CliFailure("--scheduled: " + why);
    };
  }

  /**
   * As {@link #at()} for {@code patronictl}: it asks for a missing time, reads one without a zone
   * as local time, and leaves it to the agent to refuse one in the past.
   *
   * @param question with {@code %s} for an example
   */
  public Optional<String> asked(
      Request request, String question, boolean force, ClusterReport cluster, PrintWriter out) {
    var example = LocalDateTime.now(ZoneId.systemDefault()).plusHours(1).truncatedTo(MINUTES);
    var text =
        scheduled.orElseGet(
            () -> force ? "now" : new Prompt(out).text(question.formatted(example), "now"));
    var at = inLocalZone(text).or(() -> text.isEmpty() ? Optional.empty() : at(text));
    if (at.isPresent()) {
      CliFailure.ifRefused(request.refusal(cluster.mode()));
    }
    return at;
  }

  private static Optional<String> inLocalZone(String text) {
    try {
      var time = ZonedDateTime.parse(text, ScheduledTime.WRITTEN.withZone(ZoneId.systemDefault()));
      return Optional.of(ScheduledTime.SHOWN.format(time));
    } catch (DateTimeException otherForm) {
      return Optional.empty();
    }
  }
}
