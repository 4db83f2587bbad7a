package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.SwitchoverNote;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A switchover or manual failover in progress.
 *
 * @param index of the current step in the plan
 * @param since when the current step began
 * @param fetched where the local WAL ended when a fetch last restarted that time
 * @param elected the successor has held the lease, though perhaps not been promoted
 * @param loss for the operator, the WAL that a forced failover has left behind
 */
public record Switchover(
    Plan plan,
    int index,
    Duration since,
    Optional<Position> fetched,
    boolean elected,
    Optional<String> loss) {
  /** Most switchovers have ended by then. */
  private static final Duration REPORT_AFTER = Duration.ofSeconds(5);

  public Switchover(Plan plan, Duration now) {
    this(plan, 0, now, Optional.empty(), false, Optional.empty());
  }

  /**
   * What was decided at the request.
   *
   * @param id of the operator's request
   * @param term of the leadership that is to end
   * @param stopTimeout how long PostgreSQL may take to stop
   * @param archiveWarning for the operator, that the successor lacks unarchived WAL
   */
  public record Plan(
      long id,
      SwitchoverRequest request,
      NodeId successor,
      List<SwitchoverStep> steps,
      long term,
      Duration begunAt,
      Duration stopTimeout,
      Optional<String> archiveWarning) {}

  public SwitchoverStep step() {
    return plan.steps().get(index);
  }

  /** Tells those who wait for a slow switchover that this agent is still carrying it out. */
  public Optional<Condition> note(Duration now) {
    var activity = step() == SwitchoverStep.CHECKPOINT ? "waiting for a checkpoint" : "in progress";
    return step() != SwitchoverStep.AWAIT_OTHER_AGENT
            && now.minus(plan.begunAt()).compareTo(REPORT_AFTER) >= 0
        ? Optional.of(SwitchoverNote.of(plan.request().kind().noun(), plan.successor(), activity))
        : Optional.empty();
  }

  public Switchover next(Duration now) {
    return new Switchover(plan, index + 1, now, fetched, elected, loss);
  }

  /** Only more WAL restarts the step's time: a fetch that fails is ordered again without end. */
  public Switchover fetchingFrom(Position end, Duration now) {
    return fetched.filter(it -> it.compareTo(end) >= 0).isPresent()
        ? this
        : new Switchover(plan, index, now, Optional.of(end), elected, loss);
  }

  public Switchover withSuccessorElected(Optional<String> lost) {
    return new Switchover(plan, index, since, fetched, true, lost);
  }
}
