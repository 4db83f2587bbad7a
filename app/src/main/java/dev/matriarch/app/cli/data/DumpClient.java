package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.model.ShellWords;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.DumpReport;
import dev.matriarch.protocol.status.text.ProgressText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code restore --dump}: chooses a member, calls its {@code POST /dump}, and follows the work. */
record DumpClient(StepClient steps, ResultOption result, ClusterReport cluster) {
  /** After these the agent has certainly begun nothing, so another member can be asked. */
  private static final Set<Integer> REFUSALS = Set.of(404, 405, 412, 501);

  record Dump(Member owner, DumpReport status) {}

  private PrintWriter out() {
    return result.messages();
  }

  /** The dump that has a copy, or else the newest. */
  Optional<Dump> last(Optional<Member> named) {
    var dumps = new ArrayList<Dump>();
    for (var member : named.map(List::of).orElseGet(this::candidates)) {
      var reply = steps.post(member, "status", Map.of());
      if (reply.status() == StepClient.OK && reply.as(DumpReport.class).exists()) {
        dumps.add(new Dump(member, reply.as(DumpReport.class)));
      }
    }
    return dumps.stream()
        .max(
            Comparator.comparing((Dump it) -> it.status().hasCopy())
                .thenComparingLong(it -> it.status().startedAt()));
  }

  /** First the standbys that commits and failovers depend on least, and the leader last. */
  private List<Member> candidates() {
    return StepClient.withData(cluster).stream()
        .filter(it -> !it.isUnreachable())
        .sorted(
            Comparator.comparing(Member::leads)
                .thenComparing(it -> !it.replicates())
                .thenComparing(Member::isSynchronous)
                .thenComparing(Member::mayBePromoted))
        .toList();
  }

  /** {@code archive} brings the WAL archive up to date. */
  void run(DumpRequest.Begin request, Optional<Member> named, Runnable archive) {
    var earlier = last(Optional.empty()).filter(it -> it.status().hasCopy());
    if (earlier.isPresent()) {
      var owner = earlier.get().owner();
      var status = earlier.get().status();
      var isUsable =
          status.to().equals(request.target().text()) && named.orElse(owner).equals(owner);
      if (status.isRunning()) {
        if (!isUsable
            || !status.database().equals(request.database())
            || !status.tables().equals(request.tables())) {
          throw new CliFailure(
              "%s is making another dump, at %s. Follow it with `matriarch restore --dump`, or add --abort to end it."
                  .formatted(owner.name(), status.to()));
        }
        follow(owner);
        return;
      }
      if (isUsable) {
        steps.require(owner, "begin", body(request), "could not dump");
        out().printf("%s uses the copy that it has kept.%n", owner.name());
        follow(owner);
        return;
      }
      out().printf("Deleting the copy at %s that %s has kept.%n", status.to(), owner.name());
      steps.require(owner, "abort", Map.of(), "could not delete the copy");
    }
    archive.run();
    follow(begin(request, named.map(List::of).orElseGet(this::candidates)));
  }

  private Member begin(DumpRequest.Begin request, List<Member> members) {
    var refusals = new LinkedHashMap<String, List<String>>();
    for (var member : members) {
      var reply = steps.post(member, "begin", body(request));
      if (reply.status() == StepClient.OK) {
        described(refusals).forEach(it -> out().println("Skipping " + it));
        out()
            .printf(
                "%s restores backup %s beside its data. It continues if you interrupt this"
                    + " command.%n",
                member.name(), reply.as(DumpReport.class).backup());
        return member;
      }
      refusals.computeIfAbsent(reply.text(), _ -> new ArrayList<>()).add(member.name());
      if (!REFUSALS.contains(reply.status())) {
        break;
      }
    }
    if (refusals.isEmpty()) {
      throw new CliFailure("no member with PostgreSQL is reachable. See `matriarch list`.");
    }
    throw new CliFailure(
        described(refusals).collect(Collectors.joining("\n  - ", "could not dump:\n  - ", "")));
  }

  private static Stream<String> described(Map<String, List<String>> refusals) {
    return refusals.entrySet().stream()
        .flatMap(it -> it.getKey().lines().map((String.join(", ", it.getValue()) + ": ")::concat));
  }

  private static Map<String, Object> body(DumpRequest.Begin request) {
    return Map.of(
        "to", request.target().text(),
        "stop_at_hole", request.stopsAtHole(),
        "allow_damaged", request.allowsDamage(),
        "database", request.database(),
        "tables", request.tables());
  }

  void abort(Dump dump) {
    steps.require(dump.owner(), "abort", Map.of(), "could not abort the dump");
    result.print(Map.of());
    out().printf("Success: the dump has ended, and %s is deleted.%n", dump.status().directory());
  }

  /** Prints the progress and the outcome, and fails if the dump has. */
  void follow(Member owner) {
    StepClient.follow(
        owner,
        out(),
        () -> status(owner).activity(),
        "Unless the agent of %s has stopped, the dump continues. Follow it with `matriarch restore"
            + " --dump`.");
    var status = status(owner);
    result.print(status.exists() ? StepClient.ofMember(owner.name(), status) : Map.of());
    if (status.result().isEmpty()) {
      throw new CliFailure(failure(owner, status));
    }
    out().println(RestoreClient.reached(owner, status.to(), status.lastCommit(), status.backup()));
    status.damage().ifPresent(it -> out().printf("Warning: %s.%n", it));
    describe(owner, status.result().get());
    if (status.error().isPresent()) {
      throw new CliFailure(
          "%s\nCorrect that, and run `matriarch restore --dump --abort`, which keeps the file."
              .formatted(status.error().get()));
    }
  }

  private DumpReport status(Member member) {
    return steps
        .require(member, "status", Map.of(), "could not read the status of the dump")
        .as(DumpReport.class);
  }

  private static String failure(Member owner, DumpReport status) {
    var error = PlainText.line(status.error().orElse("its file was deleted"));
    if (status.isWaiting()) {
      return """
      %s
      %s keeps the restored copy for %d minutes, for a command with the same target and other names. `matriarch restore --abort` deletes it now.\
      """
          .formatted(error, owner.name(), DumpRequest.COPY_KEPT_FOR.toMinutes());
    }
    return "the dump on %s has failed: %s\nThe cluster is unchanged."
        .formatted(owner.name(), error);
  }

  private void describe(Member owner, DumpReport.Result dump) {
    out()
        .printf(
            "Success: the dump is %s on %s (%s). The cluster is unchanged.%n",
            dump.file(), owner.name(), ProgressText.size(dump.bytes()));
    dump.notes().forEach(it -> out().println("Note: " + PlainText.line(it)));
    out()
        .printf(
            "To load it into %s %s, run as root on %s:%n",
            dump.tables().isEmpty() ? "the new database" : "database",
            PlainText.line(dump.database()),
            owner.name());
    dump.load().forEach(it -> out().println("  " + it));
    dump.tables()
        .forEach((from, to) ->
            out().println(PlainText.line("Table %s becomes %s.".formatted(from, to))));
    if (!dump.tables().isEmpty()) {
      out()
          .println(
              "The dump has no foreign keys, triggers, rules, policies or grants."
                  + dump.schemaFile().map(" %s has their definitions."::formatted).orElse(""));
    }
    var files = Stream.concat(Stream.of(dump.file()), dump.schemaFile().stream());
    out().println("Afterward, delete the dump:");
    out().println("  rm " + files.map(ShellWords::quoted).collect(Collectors.joining(" ")));
  }
}
