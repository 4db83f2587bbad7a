package dev.matriarch.protocol.upgrade;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.procedure.Steps;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.protocol.upgrade.UpgradeState.Step;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The steps of an upgrade on one member. A linked standby joins at {@link Step#SWITCHING}.
 *
 * @param state the part that is stored
 */
public record UpgradeSteps(UpgradeState state, Phase phase)
    implements Steps<UpgradeSteps, UpgradeWork> {
  /** Where the member is within the stored step. */
  public sealed interface Phase {}

  private record Idle() implements Phase {}

  /** Until the converted data is announced, the upgrade can be aborted. */
  private sealed interface Abortable extends Phase {}

  private record Checking(boolean isConfirmed) implements Abortable {}

  private record Preparing() implements Abortable {}

  private record Stopping() implements Abortable {}

  private record Converting() implements Abortable {}

  private record Linking(UpgradeWork.Converted data) implements Abortable {}

  private record Counting(UpgradeWork.Converted data, SortedMap<NodeId, String> unlinked)
      implements Abortable {}

  private record Announcing(PreparedUpgrade upgrade) implements Phase {}

  private record Switching() implements Phase {}

  private record Switched() implements Phase {}

  /** Each holder waits until the leader has finished, in case it becomes the leader itself. */
  private record Following() implements Phase {}

  private sealed interface Leading extends Phase {}

  private record BackingUp() implements Leading {}

  private record Reading(List<NodeId> standbys) implements Leading {}

  private record Analyzing() implements Leading {}

  private record Verifying() implements Leading {}

  private record Verified() implements Leading {}

  private record CleaningUp() implements Phase {}

  private record Canceling(String reason) implements Phase {}

  /** Continues from a stored state. A confirmed upgrade does not wait after its check. */
  public static UpgradeSteps of(UpgradeState state, boolean isConfirmed) {
    return switch (state.step()) {
      case CHECKING -> new UpgradeSteps(state, new Checking(isConfirmed));
      case CONVERTING -> new UpgradeSteps(state, new Preparing());
      case SWITCHING -> new UpgradeSteps(state, new Switching());
      // The next leader finds the problems again, if they still exist.
      case FINISHING -> new UpgradeSteps(state.at(Step.FINISHING, List.of()), new Following());
      case CHECKED, ASSISTING, DONE, FAILED, REVERTED -> new UpgradeSteps(state, new Idle());
      case REVERTING -> throw new IllegalArgumentException("a revert has steps of its own");
    };
  }

  private static UpgradeSteps of(UpgradeState state) {
    return of(state, false);
  }

  @Override
  public Action<UpgradeSteps, UpgradeWork> next(NodeView view) {
    var plan = state.plan();
    return switch (phase) {
      case Checking(var isConfirmed) ->
          perform(
              new UpgradeWork.Check(it ->
                  of(
                      isConfirmed && it.step() == Step.CHECKED
                          ? it.at(Step.CONVERTING, List.of())
                          : it)));
      case Preparing() -> perform(new UpgradeWork.Prepare(at(new Stopping())));
      case Stopping() -> perform(new UpgradeWork.StopPrimary(at(new Converting())));
      case Converting() ->
          perform(
              new UpgradeWork.Convert(
                  Stream.concat(plan.linked().stream(), plan.kept().stream()).toList(),
                  it -> at(new Linking(it))));
      case Linking(var data) -> link(data, view);
      case Counting(var data, var unlinked) -> new Action.Proceed<>(count(data, unlinked, view));
      case Announcing(var upgrade) -> perform(new UpgradeWork.Announce(upgrade, of(state)));
      case Switching() -> perform(new UpgradeWork.AwaitSwitch(at(new Switched())));
      case Switched() ->
          new Action.Proceed<>(
              plan.isAccepted(view)
                  ? of(state.at(Step.FINISHING, List.of()))
                  : failed(
                      "the leader failed, or the outage ended, before the members had agreed on the"
                          + " new data",
                      view));
      case Following() -> follow(view);
      case Leading leading ->
          view.holdsLease() && plan.isAccepted(view)
              ? lead(leading, view)
              : new Action.Proceed<>(of(state));
      case CleaningUp() -> perform(new UpgradeWork.CleanUp(of(state.ended(Step.DONE))));
      case Canceling(var reason) ->
          perform(new UpgradeWork.Cancel(reason, of(state.failed(List.of(reason)))));
      case Idle() -> throw new IllegalStateException("the upgrade is not running");
    };
  }

  private Action<UpgradeSteps, UpgradeWork> link(UpgradeWork.Converted data, NodeView view) {
    var behind = state.plan().kept().filter(it -> data.behind().containsKey(it));
    if (behind.isPresent()) {
      return new Action.Proceed<>(
          failed(
              "%s cannot keep the old data: %s"
                  .formatted(behind.get(), data.behind().get(behind.get())),
              view));
    }
    return perform(
        new UpgradeWork.Link(
            replayed(data),
            prepared(data, Set.of()),
            data.notes(),
            it -> at(new Counting(data, it))));
  }

  private List<NodeId> replayed(UpgradeWork.Converted data) {
    return state.plan().linked().stream().filter(it -> !data.behind().containsKey(it)).toList();
  }

  /** The synchronous set counts on the holders, so one that could not link its data is none. */
  private PreparedUpgrade prepared(UpgradeWork.Converted data, Set<NodeId> unlinked) {
    var plan = state.plan();
    var holders =
        Stream.concat(Stream.of(plan.owner()), replayed(data).stream())
            .filter(it -> !unlinked.contains(it))
            .toList();
    return new PreparedUpgrade(
        new RecordChange.Replace(
            plan.id(), data.systemIdentifier(), plan.to(), data.timeline(), holders),
        data.checkpoint());
  }

  private UpgradeSteps count(
      UpgradeWork.Converted data, SortedMap<NodeId, String> unlinked, NodeView view) {
    var plan = state.plan();
    var reasons =
        Stream.concat(data.behind().entrySet().stream(), unlinked.entrySet().stream())
            .map(it -> "%s could not link its data: %s".formatted(it.getKey(), it.getValue()))
            .toList();
    if (plan.linked().size() - reasons.size() < UpgradePolicy.linksNeeded(view, plan)) {
      return failed("too few standbys have the new data. " + String.join("\n", reasons), view);
    }
    // The notes of the check have served their purpose.
    var switching =
        UpgradeState.of(plan, Step.SWITCHING)
            .withNotes(data.notes())
            .withNotes(reasons.stream().map(it -> it + " It is cloned instead.").toList());
    return new UpgradeSteps(switching, new Announcing(prepared(data, unlinked.keySet())));
  }

  private Action<UpgradeSteps, UpgradeWork> follow(NodeView view) {
    if (!state.plan().isAccepted(view)) {
      return new Action.Proceed<>(at(new CleaningUp()));
    }
    if (Action.isPrimary(view)) {
      return new Action.Proceed<>(at(new BackingUp()));
    }
    if (view.leader().isEmpty() || view.holdsLease()) {
      return new Action.Wait<>("the cluster has no primary", false);
    }
    var leader = view.leader().get();
    return perform(new UpgradeWork.AskLeader(leader, it -> afterAnswer(leader, it)));
  }

  private UpgradeSteps afterAnswer(NodeId leader, Optional<String> step) {
    if (step.filter(it -> !it.equals(Step.SWITCHING.name()) && !it.equals(Step.FINISHING.name()))
        .isEmpty()) {
      return this;
    }
    var problem =
        "%s was cloned and has become the leader, perhaps before the last steps. Check the archiving and the planner statistics."
            .formatted(leader);
    return new UpgradeSteps(
        step.equals(Optional.of(Step.ASSISTING.name())) ? state.withProblem(problem) : state,
        new CleaningUp());
  }

  private Action<UpgradeSteps, UpgradeWork> lead(Leading leading, NodeView view) {
    return switch (leading) {
      case BackingUp() ->
          perform(
              new UpgradeWork.StartBackup(
                  it -> new UpgradeSteps(state.withNotes(it), new Analyzing())));
      case Reading(var standbys) -> read(standbys, view);
      case Analyzing() -> perform(new UpgradeWork.Analyze(at(readingAll(view))));
      case Verifying() -> new Action.CommitAndArchive<>(at(new Verified()));
      case Verified() -> new Action.Proceed<>(at(new CleaningUp()));
    };
  }

  private static Phase readingAll(NodeView view) {
    var holders =
        view.record().flatMap(ClusterRecord::generation).map(Generation::holders).orElse(List.of());
    return reading(holders.stream().filter(it -> !it.equals(view.self().node())));
  }

  private static Phase reading(Stream<NodeId> standbys) {
    var left = standbys.toList();
    return left.isEmpty() ? new Verifying() : new Reading(left);
  }

  private Action<UpgradeSteps, UpgradeWork> read(List<NodeId> standbys, NodeView view) {
    var standby = standbys.getFirst();
    var rest = reading(standbys.stream().skip(1));
    var status = view.statusIfReachable(standby);
    if (status.isEmpty()) {
      return new Action.Wait<>("it is unreachable", true);
    }
    if (status.get().rebuilding().isPresent()) {
      return new Action.Proceed<>(at(rest));
    }
    return status.get().replicates()
            && status.get().systemIdentifier().equals(view.self().cluster())
        ? perform(new UpgradeWork.ReadTables(standby, at(rest)))
        : new Action.Wait<>("it is not replicating", true);
  }

  @Override
  public UpgradeSteps failed(String reason, NodeView view) {
    return switch (phase) {
      case Abortable _, Announcing _ -> at(new Canceling(reason));
      case Switching _, Switched _ -> {
        if (state.plan().isAccepted(view)) {
          yield withProblem(reason, new CleaningUp());
        }
        yield state.plan().owner().equals(view.self().node())
            ? at(new Canceling(reason))
            : of(state.failed(List.of(reason)));
      }
      case BackingUp() -> withProblem(reason, new Analyzing());
      case Reading(var standbys) ->
          withProblem(
              "could not read the tables on %s: %s\nDo not switch over to it. If this persists, run `matriarch reinit %1$s`."
                  .formatted(standbys.getFirst(), reason),
              reading(standbys.stream().skip(1)));
      case Analyzing() ->
          new UpgradeSteps(
              state.withNotes(List.of("Run ANALYZE in each database, which has failed: " + reason)),
              readingAll(view));
      case Verifying() -> withProblem(UpgradePolicy.unverified(reason), new Verified());
      case Following _, Verified _ -> withProblem(reason, new CleaningUp());
      case CleaningUp() -> of(state.withProblem(reason).ended(Step.DONE));
      case Canceling(var cause) -> of(state.failed(List.of(cause, reason)));
      case Idle() -> this;
    };
  }

  @Override
  public boolean isRunning() {
    return state.step().isRunning();
  }

  @Override
  public boolean isAbortable() {
    return phase instanceof Abortable;
  }

  /** A member that only waits may do so forever, and must not be in the way of a restore. */
  @Override
  public Optional<Procedure> procedure() {
    return isAbortable() || phase instanceof Announcing || phase instanceof Leading
        ? Optional.of(Procedure.UPGRADE)
        : Optional.empty();
  }

  @Override
  public String activity() {
    return switch (phase) {
      case Checking _ -> "checking the cluster";
      case Preparing _ -> "creating the new data directory";
      case Stopping _ -> "stopping the primary";
      case Converting _ -> "running pg_upgrade";
      case Linking _, Counting _ -> "linking the data on the standbys";
      case Announcing _, Switching _, Switched _ -> "switching to the new data";
      case Following _, BackingUp _ -> "waiting for the new primary";
      case Reading(var standbys) -> "reading tables on " + standbys.getFirst();
      case Analyzing _ -> "collecting planner statistics; the cluster is available";
      case Verifying _, Verified _ -> "waiting for the new primary to commit and archive";
      case CleaningUp _, Canceling _, Idle _ -> "deleting temporary files";
    };
  }

  private UpgradeSteps at(Phase next) {
    return new UpgradeSteps(state, next);
  }

  private UpgradeSteps withProblem(String problem, Phase next) {
    return new UpgradeSteps(state.withProblem(problem), next);
  }

  private static Action<UpgradeSteps, UpgradeWork> perform(UpgradeWork work) {
    return new Action.Perform<>(work);
  }
}
