package dev.matriarch.app.cli.data;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.ReplacedDirectories;
import dev.matriarch.replacement.ResponseJson;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Calls the steps of {@code POST /restore} or {@code POST /upgrade}. */
record StepClient(AgentClient agents, String path) {
  static final int OK = 200;

  /** Reading a large repository, or deleting a large directory, takes minutes. */
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  private static final Duration LOST_AFTER = Duration.ofMinutes(1);

  static List<Member> withData(ClusterReport cluster) {
    return cluster.members().stream().filter(it -> !it.isWitness()).toList();
  }

  /** A response as a command prints it: with the name of the member that gave it. */
  static JsonNode ofMember(String member, Object response) {
    var fields = ResponseJson.MAPPER.createObjectNode().put("member", member);
    ResponseJson.tree(response).forEachEntry(fields::set);
    return fields;
  }

  /** Returns the response; {@code failure} begins the message if the agent refuses. */
  AgentClient.Reply require(Member member, String step, Map<String, ?> fields, String failure) {
    var reply = post(member, step, fields);
    if (reply.status() != OK) {
      throw new CliFailure(
          "%s:\n  - %s".formatted(failure, refusal(member, reply).replace("\n", "\n  - ")));
    }
    return reply;
  }

  AgentClient.Reply post(Member member, String step, Map<String, ?> fields) {
    var body = new HashMap<String, Object>(fields);
    body.put("step", step);
    return agents.post(
        AgentClient.addressOf(member),
        path,
        body,
        step.equals("status") ? Duration.ofSeconds(10) : PATIENCE);
  }

  /** Lists the replaced data of the members, and deletes it once the operator agrees. */
  void finish(List<Member> members, String heading, Consent consent, ResultOption result) {
    var out = result.messages();
    var failure = "could not delete the replaced data";
    var found = new LinkedHashMap<Member, List<String>>();
    var kept = new ArrayList<String>();
    for (var member : members) {
      var listed = require(member, "replaced", Map.of(), failure).as(ReplacedDirectories.class);
      found.put(member, listed.directories());
      listed.kept().forEach(it -> kept.add("  %s: %s".formatted(member.name(), it)));
    }
    var count = found.values().stream().mapToInt(List::size).sum();
    if (count > 0) {
      out.println(heading);
      found.forEach(
          (member, all) -> all.forEach(it -> out.printf("  %s: %s%n", member.name(), it)));
      if (!kept.isEmpty()) {
        out.println("These files do not belong to the cluster, and are kept:");
        kept.forEach(out::println);
      }
      consent.require(
          "Are you sure you want to delete them?", "Aborting, nothing was deleted", out);
    }
    found.forEach((member, all) -> require(member, "finish", Map.of("directories", all), failure));
    var deleted = new LinkedHashMap<String, List<String>>();
    found.forEach((member, all) -> deleted.put(member.name(), all));
    result.print(Map.of("deleted", deleted));
    out.printf("Success: deleted %d %s.%n", count, count == 1 ? "directory" : "directories");
  }

  static String refusal(Member member, AgentClient.Reply reply) {
    return "%s: %s".formatted(member.name(), reply.text());
  }

  /**
   * Prints the activity until there is none, and waits for an agent that restarts.
   *
   * @param ifLost the advice if the agent does not return, with {@code %s} for the member
   */
  static void follow(
      Member owner, PrintWriter out, Supplier<Optional<String>> activity, String ifLost) {
    var heard = new AtomicLong(System.nanoTime());
    out.flush();
    new Waiting(out, Optional.empty())
        .until(() -> {
          try {
            var current = activity.get();
            heard.set(System.nanoTime());
            return current;
          } catch (CliFailure e) {
            if (System.nanoTime() - heard.get() > LOST_AFTER.toNanos()) {
              throw new CliFailure(e.getMessage() + "\n" + ifLost.formatted(owner.name()), e);
            }
            return Optional.of("waiting for the agent of " + owner.name());
          }
        });
  }
}
