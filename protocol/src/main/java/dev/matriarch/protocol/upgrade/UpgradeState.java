package dev.matriarch.protocol.upgrade;

import java.util.List;
import java.util.stream.Stream;

/**
 * How far an upgrade is on one member.
 *
 * @param notes for the operator: after the check what the upgrade loses, at the end what is left to
 *     do
 * @param problems why the upgrade or the revert has failed
 */
public record UpgradeState(UpgradePlan plan, Step step, List<String> notes, List<String> problems) {
  public enum Step {
    CHECKING,
    /** Waits for the operator's confirmation. */
    CHECKED,
    CONVERTING,
    /** Another member converts the data. A member that is cloned stays in this step. */
    ASSISTING,
    /** The converted data waits for the election. */
    SWITCHING,
    /** The leader starts a backup, checks the result and collects statistics. */
    FINISHING,
    DONE,
    /** The cluster keeps its data. */
    FAILED,
    REVERTING,
    REVERTED;

    public boolean isRunning() {
      return switch (this) {
        case CHECKING, CONVERTING, SWITCHING, FINISHING, REVERTING -> true;
        case CHECKED, ASSISTING, DONE, FAILED, REVERTED -> false;
      };
    }
  }

  public UpgradeState {
    notes = List.copyOf(notes);
    problems = List.copyOf(problems);
  }

  public static UpgradeState of(UpgradePlan plan, Step step) {
    return new UpgradeState(plan, step, List.of(), List.of());
  }

  public UpgradeState at(Step next, List<String> moreNotes) {
    return new UpgradeState(
        plan, next, Stream.concat(notes.stream(), moreNotes.stream()).toList(), List.of());
  }

  UpgradeState withNotes(List<String> more) {
    return new UpgradeState(
        plan,
        step,
        Stream.concat(notes.stream(), more.stream().filter(it -> !notes.contains(it))).toList(),
        problems);
  }

  UpgradeState withProblem(String problem) {
    return new UpgradeState(
        plan, step, notes, Stream.concat(problems.stream(), Stream.of(problem)).toList());
  }

  /** Unlike {@link #at}, it keeps the problems. */
  UpgradeState ended(Step last) {
    return new UpgradeState(plan, last, notes, problems);
  }

  public UpgradeState failed(List<String> reasons) {
    return new UpgradeState(plan, Step.FAILED, List.of(), reasons);
  }

  /** For an agent that starts. No outage begins long after the operator has confirmed it. */
  public UpgradeState afterRestart() {
    return switch (step) {
      case CHECKING, CHECKED, CONVERTING ->
          failed(List.of("the agent of %s was restarted".formatted(plan.owner())));
      case ASSISTING, SWITCHING, FINISHING, DONE, FAILED, REVERTING, REVERTED -> this;
    };
  }
}
