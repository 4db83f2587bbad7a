package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.RestoreReport;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Calls {@code POST /restore}, and describes the status of a restore. */
record RestoreClient(StepClient steps, ResultOption result) {
  private PrintWriter out() {
    return result.messages();
  }

  /** The reachable member that has a restore; one that is not done comes first. */
  Optional<Member> owner(ClusterReport cluster) {
    var done = Optional.<Member>empty();
    for (var member :
        StepClient.withData(cluster).stream().filter(it -> !it.isUnreachable()).toList()) {
      var reply = steps.post(member, "status", Map.of());
      if (reply.status() == StepClient.OK && reply.as(RestoreReport.class).exists()) {
        if (!reply.as(RestoreReport.class).isDone()) {
          return Optional.of(member);
        }
        done = Optional.of(member);
      }
    }
    return done;
  }

  /** Why it is unknown whether a restore exists, if some members cannot be asked. */
  Optional<String> doubt(ClusterReport cluster) {
    var silent =
        StepClient.withData(cluster).stream()
            .filter(it ->
                it.isUnreachable() || steps.post(it, "status", Map.of()).status() != StepClient.OK)
            .map(Member::name)
            .toList();
    return silent.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "could not ask %s for a restore, and no other member has one. A restore continues with its member's agent; run this command again when that responds."
                .formatted(String.join(", ", silent)));
  }

  RestoreReport status(Member member) {
    return steps
        .require(member, "status", Map.of(), "could not read the status of the restore")
        .as(RestoreReport.class);
  }

  /** An earlier target can be reached without it, so a failure is only a warning. */
  void archive(ClusterReport cluster) {
    cluster.leader().filter(Member::isRunning).ifPresent(this::archive);
  }

  private void archive(Member leader) {
    out().printf("Waiting for %s to archive its WAL.%n", leader.name());
    out().flush();
    var reply = steps.post(leader, "archive", Map.of());
    if (reply.status() != StepClient.OK) {
      out()
          .printf(
              "Warning: %s. Recent times may be out of reach.%n",
              StepClient.refusal(leader, reply));
    }
  }

  /** Prints the progress, and returns the status once the restore needs the operator. */
  RestoreReport follow(Member owner) {
    StepClient.follow(
        owner,
        out(),
        () -> status(owner).activity(),
        "The restore continues with the agent of %s. Follow it with `matriarch restore`.");
    return status(owner);
  }

  static String describe(Member owner, RestoreReport status) {
    return reached(owner, status.to(), status.lastCommit(), status.backup())
        + (status.missedTarget().orElse(false)
            ? "\n"
                + "Warning: the replay has not reached the target, so commits before it may be"
                + " missing."
            : "")
        + status.damage().map("\nWarning: %s."::formatted).orElse("")
        + subscriptions(status);
  }

  static String reached(Member owner, String target, Optional<String> lastCommit, String backup) {
    return "%s has restored the data to %s. %s"
        .formatted(
            owner.name(),
            target,
            lastCommit
                .map(it -> "The last commit in it was at %s.".formatted(it))
                .orElse("It has no commit after backup %s.".formatted(backup)));
  }

  private static String subscriptions(RestoreReport status) {
    var names = status.subscriptions().orElse(List.of());
    return names.isEmpty()
        ? ""
        : "\nWarning: the publishers do not send the changes since then again, so these subscriptions skip them: %s. Copy their tables again."
            .formatted(String.join(", ", names));
  }

  /** Says what the operator can do next, and fails if the restore has. */
  void report(Member owner, RestoreReport status) {
    result.print(status.exists() ? StepClient.ofMember(owner.name(), status) : Map.of());
    var error = status.error();
    switch (status.step()) {
      case "" -> throw new CliFailure("the restore was aborted");
      case "done" -> {
        out().println(describe(owner, status));
        if (error.isPresent()) {
          throw new CliFailure(
              "the cluster has accepted the restored data, but the last step has failed: %s\nCheck `matriarch list`, and then run `matriarch backup`."
                  .formatted(error.get()));
        }
        out()
            .println(
                """
                Success: the cluster runs on the restored data. `matriarch list` shows the progress of \
                the clones and of a new backup.
                When you no longer need the replaced data, run `matriarch restore --finish`.\
                """);
      }
      case "ready" -> {
        if (error.isPresent()) {
          throw new CliFailure(
              "the data was not replaced: %s\nRun `matriarch restore --replace-data` again, or --abort."
                  .formatted(error.get()));
        }
        out().println(describe(owner, status));
        out()
            .printf(
                """
                The cluster is unchanged. To query the restored data, run as root on %s:
                  %s
                Then run `matriarch restore --replace-data` or `matriarch restore --abort`.
                """,
                owner.name(), String.join("\n  ", status.psql().orElse(List.of())));
      }
      case "stopping", "replacing" ->
          throw new CliFailure(
              "the restore has stopped: %s\nThe cluster is paused. Do not resume it; run `matriarch restore --replace-data` again."
                  .formatted(error.orElse("")));
      default ->
          throw new CliFailure(
              "the restore on %s has failed: %s\nRun `matriarch restore --abort` to delete its files."
                  .formatted(owner.name(), error.orElse("")));
    }
  }
}
