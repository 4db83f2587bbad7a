package dev.matriarch.protocol.status;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a member knows about restore tests. Times are epoch seconds.
 *
 * @param last the newest result of any member; each keeps it, and passes it on
 * @param job the running or the last test of this agent
 */
public record RestoreTestReport(Optional<Result> last, Optional<Job> job) {
  public static final RestoreTestReport NONE =
      new RestoreTestReport(Optional.empty(), Optional.empty());

  /**
   * A test that was not canceled.
   *
   * @param number orders the results, because the clocks of the members can differ
   * @param passedAt the end of the last test that passed, or zero
   */
  public record Result(
      long number, String member, long finishedAt, long passedAt, Optional<String> error) {}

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

  public static RestoreTestReport of(MemberStatus member) {
    return member.backup().flatMap(BackupReport::tests).orElse(NONE);
  }

  public boolean runs() {
    return job.filter(it -> it.state() == State.RUNNING).isPresent();
  }

  public RestoreTestReport with(Job current) {
    return new RestoreTestReport(last, Optional.of(current));
  }

  /** Keeps the newer result. */
  public RestoreTestReport merged(Optional<Result> other) {
    return new RestoreTestReport(
        Stream.concat(last.stream(), other.stream())
            .max(
                Comparator.comparingLong(Result::number)
                    .thenComparingLong(Result::finishedAt)
                    .thenComparing(Result::member)),
        job);
  }

  /** The report once the job has ended. */
  public RestoreTestReport after(Job ended, String member, long now) {
    if (ended.state() == State.CANCELED) {
      return with(ended);
    }
    var hasPassed = ended.state() == State.PASSED;
    var result =
        new Result(
            last.map(Result::number).orElse(0L) + 1,
            member,
            now,
            hasPassed ? now : last.map(Result::passedAt).orElse(0L),
            Optional.of(ended.text()).filter(_ -> !hasPassed));
    return new RestoreTestReport(Optional.of(result), Optional.of(ended));
  }
}
