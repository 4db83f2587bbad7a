package dev.matriarch.app.cli.data;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.UpgradeReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** Follows an upgrade across the members, any of which may have to finish it. */
record UpgradeClient(StepClient steps, ClusterReport cluster, ResultOption result) {
  /** An agent that restarts continues or aborts the upgrade. */
  private static final Duration LOST_AFTER = Duration.ofMinutes(1);

  /** The member that knows most has the first of these steps. */
  private static final List<String> BY_KNOWLEDGE =
      List.of(
          "reverting",
          "reverted",
          "checking",
          "converting",
          "checked",
          "done",
          "finishing",
          "switching",
          "failed",
          "assisting");

  private PrintWriter out() {
    return result.messages();
  }

  /** The status of the newest upgrade. */
  Optional<UpgradeReport> newest() {
    var all = new ArrayList<UpgradeReport>();
    for (var member : StepClient.withData(cluster)) {
      status(member).filter(it -> it.exists()).ifPresent(all::add);
    }
    return all.stream()
        .max(
            Comparator.comparing(UpgradeReport::began)
                .thenComparingInt(it -> -BY_KNOWLEDGE.indexOf(it.step()))
                .thenComparing(it -> it.step().equals("done") && !it.problems().isEmpty())
                .thenComparing(it -> it.leads())
                .thenComparingInt(it -> it.problems().size() + it.notes().size()));
  }

  /** Requests a step; {@code failure} begins the message if the agent refuses. */
  UpgradeReport require(String member, String step, Map<String, ?> fields, String failure) {
    return steps
        .require(AcceptDataCommand.member(cluster, member), step, fields, failure)
        .as(UpgradeReport.class);
  }

  /** Empty if the agent does not answer. */
  Optional<UpgradeReport> status(Member member) {
    try {
      var reply = steps.post(member, "status", Map.of());
      return reply.status() == StepClient.OK
          ? Optional.of(reply.as(UpgradeReport.class))
          : Optional.empty();
    } catch (CliFailure _) {
      return Optional.empty();
    }
  }

  /**
   * Prints the progress, and returns the status once the upgrade needs the operator or has ended.
   */
  UpgradeReport follow(UpgradeReport begun) {
    var last = new AtomicReference<>(begun);
    var heard = new AtomicLong(System.nanoTime());
    var leader = begun.leader();
    out().flush();
    new Waiting(out(), Optional.empty())
        .until(() -> {
          var status = newest().filter(it -> it.id().equals(begun.id()));
          if (status.isPresent() && !status.get().step().equals("assisting")) {
            last.set(status.get());
            heard.set(System.nanoTime());
            return status.get().activity();
          }
          if (System.nanoTime() - heard.get() > LOST_AFTER.toNanos()) {
            throw new CliFailure(
                "the agent of %s does not respond. Unless the upgrade was complete, the cluster fails over and keeps its version. See `matriarch list`."
                    .formatted(leader));
          }
          return Optional.of("waiting for the agent of " + leader);
        });
    return Objects.requireNonNull(last.get());
  }

  /** What the upgrade does with each member, and what it loses. */
  void describe(UpgradeReport status) {
    var linked = status.linked();
    out()
        .printf(
            "The upgrade from PostgreSQL %s to %s has passed its checks.%n",
            status.from(), status.to());
    for (var member : StepClient.withData(cluster)) {
      var name = member.name();
      var part = linked.contains(name) ? "links its table files" : "is cloned afterwards";
      if (name.equals(status.leader())) {
        part = "runs pg_upgrade";
      } else if (name.equals(status.kept().orElse(""))) {
        part = "keeps the old data for --revert, and " + part;
      }
      out().printf("  %s %s%n", name, part);
    }
    if (status.kept().isEmpty()) {
      out().println("No member keeps the old data, so only a backup can undo the upgrade.");
    }
    status.notes().forEach(out()::println);
  }

  /** Says what the operator can do next, and fails if the upgrade has. */
  void report(UpgradeReport status) {
    result.print(status);
    var problems =
        status.problems().stream()
            .map(it -> "\n  - " + it.replace("\n", "\n    "))
            .collect(Collectors.joining());
    switch (status.step()) {
      case "checked" -> {
        describe(status);
        out().println("Nothing was changed.");
      }
      case "done" -> {
        status.notes().forEach(out()::println);
        if (!problems.isEmpty()) {
          throw new CliFailure(
              "the cluster was upgraded, but the last step has failed. Check `matriarch list`;"
                  + " after a failed --revert, run it again:"
                  + problems);
        }
        out()
            .printf(
                "Success: the cluster runs PostgreSQL %s. `matriarch list` shows the progress of"
                    + " any clones.%n",
                status.to());
        out().println("When you no longer need the old data, run `matriarch upgrade --finish`.");
      }
      case "reverted" -> {
        status.notes().forEach(out()::println);
        if (!problems.isEmpty()) {
          throw new CliFailure(
              "the cluster has returned to the old data, but the last step has failed. Check"
                  + " `matriarch list`, and run `matriarch backup --stanza-upgrade` if you use"
                  + " pgBackRest:"
                  + problems);
        }
        out()
            .printf(
                "Success: the cluster runs PostgreSQL %s again. `matriarch list` shows the progress"
                    + " of the clones.%n",
                status.from());
      }
      default ->
          throw new CliFailure(
              "the cluster was not upgraded, and keeps PostgreSQL %s and all its data:%s"
                  .formatted(status.from(), problems));
    }
  }
}
