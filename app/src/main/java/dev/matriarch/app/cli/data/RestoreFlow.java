package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.RestoreReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * {@code restore} without {@code --dump}: begins, follows, confirms or aborts a restore.
 *
 * @param replaces the operator wants the restored data to replace the cluster's
 */
record RestoreFlow(
    RestoreClient client,
    ClusterReport cluster,
    Consent consent,
    boolean replaces,
    boolean ignoresUnreachable) {
  private PrintWriter out() {
    return client.result().messages();
  }

  /** Whether the data is to be replaced without a question. */
  private boolean isConfirmed() {
    return replaces && consent.isForced();
  }

  void begin(
      Optional<Member> named, RestoreTarget target, boolean stopsAtHole, boolean allowsDamage) {
    var earlier = client.owner(cluster).filter(it -> !client.status(it).isDone());
    if (earlier.isPresent()) {
      adopt(earlier.get(), target);
      return;
    }
    var owner =
        named
            .or(cluster::leader)
            .orElseThrow(
                () -> new CliFailure("the cluster has no leader. Choose a member with --on."));
    client.archive(cluster);
    var body =
        Map.of(
            "to", target.text(),
            "confirm", isConfirmed(),
            "ignore_unreachable", ignoresUnreachable,
            "stop_at_hole", stopsAtHole,
            "allow_damaged", allowsDamage);
    var status =
        client
            .steps()
            .require(owner, "begin", body, "could not restore; nothing was changed")
            .as(RestoreReport.class);
    out()
        .printf(
            "%s restores backup %s, and follows timeline %s. It continues if you interrupt this"
                + " command.%n",
            owner.name(), status.backup(), status.timeline());
    if (isConfirmed()) {
      // If the agent's attempt fails, a second one must not follow unnoticed.
      client.report(owner, client.follow(owner));
    } else {
      proceed(owner);
    }
  }

  /** Continues an earlier restore to this target. --force accepts only a copy that is at it. */
  private void adopt(Member owner, RestoreTarget target) {
    var status = client.status(owner);
    if (!status.to().equals(target.text())) {
      throw new CliFailure(
          "%s has a restore to %s. Run `matriarch restore --abort` first."
              .formatted(owner.name(), status.to()));
    }
    if (target.moves() && status.hasFinishedCopy()) {
      var doubt =
          "%s has a copy from a restore that began %s, and %s may have moved since."
              .formatted(owner.name(), began(status), target.text());
      if (isConfirmed()) {
        throw unconfirmed(doubt, owner, status);
      }
      out().printf("Warning: %s For a new copy, run `matriarch restore --abort` first.%n", doubt);
    }
    status = client.follow(owner);
    if (isConfirmed() && status.missedTarget().orElse(false)) {
      throw unconfirmed("the copy ends with the WAL archive.", owner, status);
    }
    proceed(owner, status);
  }

  private static String began(RestoreReport status) {
    return status
        .startedAt()
        .map(it -> Duration.ofSeconds(Math.max(0, Instant.now().getEpochSecond() - it)))
        .map(it -> BackupText.text(it) + " ago")
        .orElse("earlier");
  }

  private static CliFailure unconfirmed(String reason, Member owner, RestoreReport status) {
    return new CliFailure(
        """
        the data was not replaced: %s
        %s
        To use this copy, run `matriarch restore --replace-data` without --to. For a new one, run `matriarch restore --abort` first.\
        """
            .formatted(reason, RestoreClient.describe(owner, status)));
  }

  void abort(Member owner) {
    var directory = client.status(owner).directory();
    client.steps().require(owner, "abort", Map.of(), "could not abort the restore");
    client.result().print(Map.of());
    out().printf("Success: the restore is aborted, and %s is deleted.%n", directory);
  }

  /** Follows the member's restore, and confirms it if the operator wants that. */
  void proceed(Member owner) {
    proceed(owner, client.follow(owner));
  }

  private void proceed(Member owner, RestoreReport status) {
    client.report(owner, replaces && status.awaitsConfirmation() ? confirm(owner, status) : status);
  }

  private RestoreReport confirm(Member owner, RestoreReport status) {
    out().println(RestoreClient.describe(owner, status));
    out()
        .println(
            "Every later commit will be lost, and all sessions end. Each member keeps its current"
                + " data in another directory.");
    consent.require(
        "Are you sure you want to replace the data of cluster %s?".formatted(cluster.scope()),
        "Aborting, the cluster is unchanged. `matriarch restore --abort` deletes the restored"
            + " data.",
        out());
    var body = Map.of("directory", status.directory(), "ignore_unreachable", ignoresUnreachable);
    client.steps().require(owner, "confirm", body, "could not confirm the restore");
    return client.follow(owner);
  }
}
