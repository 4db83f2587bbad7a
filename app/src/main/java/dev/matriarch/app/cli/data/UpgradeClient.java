package dev.matriarch.app.cli.data;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterReport;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import dev.matriarch.app.cli.restart.Waiting;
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
record UpgradeClient(StepClient steps, ClusterReport cluster, PrintWriter out) {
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

  /** The status of the newest upgrade. */
  Optional<JsonNode> newest() {
    var all = new ArrayList<JsonNode>();
    for (var member : StepClient.withData(cluster)) {
      status(member).filter(it -> it.has("step")).ifPresent(all::add);
    }
    return all.stream()
        .max(
            Comparator.comparing((JsonNode it) -> it.path("began").asText())
                .thenComparingInt(it -> -BY_KNOWLEDGE.indexOf(it.path("step").asText()))
                .thenComparing(
                    it -> it.path("step").asText().equals("done") && !it.path("problems").isEmpty())
                .thenComparing(it -> it.path("leads").asBoolean())
                .thenComparingInt(it -> it.path("problems").size() + it.path("notes").size()));
  }

  /** Empty if the agent does not answer. */
  Optional<JsonNode> status(Member member) {
    try {
      var reply = steps.post(member, "status", Map.of());
      return reply.status() == StepClient.OK
          ? Optional.of(StepClient.json(member, reply))
          : Optional.empty();
    } catch (CliFailure _) {
      return Optional.empty();
    }
  }

  /**
   * Prints the progress, and returns the status once the upgrade needs the operator or has ended.
   */
  JsonNode follow(JsonNode begun) {
    var last = new AtomicReference<>(begun);
    var heard = new AtomicLong(System.nanoTime());
    var leader = begun.path("leader").asText();
    out.flush();
    new Waiting(out, Optional.empty())
        .until(() -> {
          var status = newest().filter(it -> it.path("id").equals(begun.path("id")));
          if (status.isPresent() && !status.get().path("step").asText().equals("assisting")) {
            last.set(status.get());
            heard.set(System.nanoTime());
            return status.get().optional("activity").map(JsonNode::asText);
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
  void describe(JsonNode status) {
    var linked = texts(status, "linked");
    out.printf(
        "The upgrade from PostgreSQL %s to %s has passed its checks.%n",
        status.path("from"), status.path("to"));
    for (var member : StepClient.withData(cluster)) {
      var name = member.name();
      var part = linked.contains(name) ? "links its table files" : "is cloned afterwards";
      if (name.equals(status.path("leader").asText())) {
        part = "runs pg_upgrade";
      } else if (name.equals(status.path("kept").asText())) {
        part = "keeps the old data for --revert, and " + part;
      }
      out.printf("  %s %s%n", name, part);
    }
    if (!status.has("kept")) {
      out.println("No member keeps the old data, so only a backup can undo the upgrade.");
    }
    texts(status, "notes").forEach(out::println);
  }

  /** Says what the operator can do next, and fails if the upgrade has. */
  void report(JsonNode status) {
    var problems =
        texts(status, "problems").stream()
            .map(it -> "\n  - " + it.replace("\n", "\n    "))
            .collect(Collectors.joining());
    switch (status.path("step").asText()) {
      case "checked" -> {
        describe(status);
        out.println("Nothing was changed.");
      }
      case "done" -> {
        texts(status, "notes").forEach(out::println);
        if (!problems.isEmpty()) {
          throw new CliFailure(
              "the cluster was upgraded, but the last step has failed. Check `matriarch list`;"
                  + " after a failed --revert, run it again:"
                  + problems);
        }
        out.printf(
            "Success: the cluster runs PostgreSQL %s. `matriarch list` shows the progress of any"
                + " clones.%n",
            status.path("to"));
        out.println("When you no longer need the old data, run `matriarch upgrade --finish`.");
      }
      case "reverted" -> {
        texts(status, "notes").forEach(out::println);
        if (!problems.isEmpty()) {
          throw new CliFailure(
              "the cluster has returned to the old data, but the last step has failed. Check"
                  + " `matriarch list`, and run `matriarch backup --stanza-upgrade` if you use"
                  + " pgBackRest:"
                  + problems);
        }
        out.printf(
            "Success: the cluster runs PostgreSQL %s again. `matriarch list` shows the progress of"
                + " the clones.%n",
            status.path("from"));
      }
      default ->
          throw new CliFailure(
              "the cluster was not upgraded, and keeps PostgreSQL %s and all its data:%s"
                  .formatted(status.path("from"), problems));
    }
  }

  private static List<String> texts(JsonNode status, String field) {
    return status.path(field).valueStream().map(JsonNode::asText).toList();
  }
}
