package dev.matriarch.protocol.status.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a member knows about restore tests. Times are epoch seconds.
 *
 * @param last the newest result of any member; each keeps it, and passes it on
 * @param job the running or the last test of this agent
 * @param canceled a test of any member that no result has followed; passed on too
 * @param outdated whether {@code last} is about replaced data or another repository
 */
@RecordBuilder
public record RestoreTestReport(
    Optional<Result> last,
    Optional<Job> job,
    Optional<Canceled> canceled,
    Optional<Boolean> outdated)
    implements RestoreTestReportBuilder.With {
  public static final RestoreTestReport NONE =
      new RestoreTestReport(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

  public RestoreTestReport {
    var number = last.map(Result::number).orElse(0L);
    canceled = canceled.filter(it -> it.number() > number);
  }

  /**
   * A test that was not canceled.
   *
   * @param number orders the results, because the clocks of the members can differ
   * @param passedAt the end of the last test of the same subject that passed, or zero
   * @param subject identifies the data and the repository; absent in a result that 0.5.0 has stored
   */
  public record Result(
      long number,
      String member,
      long finishedAt,
      long passedAt,
      Optional<String> error,
      Optional<String> subject) {}

  /**
   * A test that is to be repeated.
   *
   * @param number that its result would have had
   */
  public record Canceled(long number, String member, long at, String reason) {}

  /**
   * A test that the agent runs.
   *
   * @param id its start in epoch milliseconds
   * @param text what it is doing, or how it has ended
   */
  public record Job(long id, State state, String text) {}

  /** A canceled test says nothing about the backup. */
  public enum State {
    RUNNING,
    PASSED,
    FAILED,
    CANCELED
  }

  public boolean runs() {
    return job.filter(it -> it.state() == State.RUNNING).isPresent();
  }

  /** The last result, if it says something about the present backups. */
  @JsonIgnore
  public Optional<Result> current() {
    return outdated.orElse(false) ? Optional.empty() : last;
  }

  public RestoreTestReport with(Job current) {
    return withJob(Optional.of(current));
  }

  public RestoreTestReport withOutdated(boolean isOutdated) {
    return withOutdated(isOutdated ? Optional.of(true) : Optional.empty());
  }

  /** Keeps the newer of each. */
  public RestoreTestReport merged(Optional<Result> result, Optional<Canceled> other) {
    var newest =
        Stream.concat(last.stream(), result.stream())
            .max(
                Comparator.comparingLong(Result::number)
                    .thenComparingLong(Result::finishedAt)
                    .thenComparing(Result::member));
    return with()
        .last(newest)
        .canceled(
            Stream.concat(canceled.stream(), other.stream())
                .max(
                    Comparator.comparingLong(Canceled::number)
                        .thenComparingLong(Canceled::at)
                        .thenComparing(Canceled::member)))
        .build();
  }

  /** What to remember of a test that ends without a result. */
  public Canceled cancellation(String member, long now, String reason) {
    return new Canceled(nextNumber(), member, now, reason);
  }

  /** The report once the job has ended. */
  public RestoreTestReport after(Job ended, String member, long now, String subject) {
    if (ended.state() == State.CANCELED) {
      return with(ended).merged(last, Optional.of(cancellation(member, now, ended.text())));
    }
    var hasPassed = ended.state() == State.PASSED;
    var result =
        new Result(
            nextNumber(),
            member,
            now,
            hasPassed ? now : current().map(Result::passedAt).orElse(0L),
            Optional.of(ended.text()).filter(_ -> !hasPassed),
            Optional.of(subject));
    return new RestoreTestReport(
        Optional.of(result), Optional.of(ended), Optional.empty(), Optional.empty());
  }

  private long nextNumber() {
    return Math.max(
        last.map(Result::number).orElse(0L) + 1, canceled.map(Canceled::number).orElse(0L));
  }
}
