package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.model.ShellWords;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.DropList;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code restore --list-drops}: asks for one part of the archive after another, newest first. */
record DropListing(AgentClient agents, ResultOption result) {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration PROGRESS_EVERY = Duration.ofSeconds(10);
  private static final int TABLES_SHOWN = 10;

  /** Prints the drops of this period as it finds them. */
  void print(Member member, Duration period) {
    var out = result.messages();
    var limit = Instant.now().minus(period);
    var drops = new ArrayList<DropList.Drop>();
    var holes = new ArrayList<String>();
    var reached = Optional.<Instant>empty();
    var next = Optional.<String>empty();
    var shownAt = System.nanoTime();
    out.printf("%s searches the WAL archive, newest commits first.%n", member.name());
    do {
      out.flush();
      var part = part(member, next);
      for (var drop : part.drops()) {
        if (Instant.parse(drop.at()).isAfter(limit)) {
          drops.add(drop);
          out.println(line(drop));
        }
      }
      for (var hole : part.holes()) {
        holes.add(hole);
        out.printf(
            "Warning: the archive has a hole at WAL segment %s. Drops in it are not listed.%n",
            hole);
      }
      next = part.next();
      reached = part.since().isPresent() ? part.since().map(Instant::parse) : reached;
      if (reached.isPresent() && System.nanoTime() - shownAt > PROGRESS_EVERY.toNanos()) {
        shownAt = System.nanoTime();
        out.printf("  searched back to %s%n", shown(reached.get()));
      }
    } while (next.isPresent() && reached.map(limit::isBefore).orElse(true));
    result.print(Map.of("drops", drops, "holes", holes));
    var extent =
        reached.map(limit::isBefore).orElse(true)
            ? "since the oldest backup"
            : "since %s; --hours searches further".formatted(shown(limit));
    out.printf("Found %d %s %s.%n", drops.size(), drops.size() == 1 ? "drop" : "drops", extent);
    drops.stream().findFirst().ifPresent(it -> out.println(advice(it)));
  }

  private DropList part(Member member, Optional<String> from) {
    var body = from.map(it -> Map.of("from", it)).orElse(Map.of());
    var reply = agents.post(AgentClient.addressOf(member), "/list-drops", body, TIMEOUT);
    if (reply.status() != StepClient.OK) {
      throw RestoreTestClient.refusal("list the drops", member, reply);
    }
    return reply.as(DropList.class);
  }

  private static String line(DropList.Drop drop) {
    var actions = new ArrayList<String>();
    if (drop.droppedDatabase()) {
      actions.add("dropped the database");
    }
    if (!drop.dropped().isEmpty()) {
      actions.add("dropped " + names(drop.dropped()));
    }
    if (!drop.truncated().isEmpty()) {
      actions.add("truncated " + names(drop.truncated()));
    }
    if (drop.incomplete()) {
      actions.add("removed tables or indexes whose names are unknown");
    }
    return PlainText.line(
        "%s  --to %s  %s: %s"
            .formatted(
                shown(Instant.parse(drop.at())),
                drop.to(),
                drop.database().orElse("unknown database"),
                String.join("; ", actions)));
  }

  private static String names(List<String> tables) {
    var more = tables.size() - TABLES_SHOWN;
    return more <= 0
        ? String.join(", ", tables)
        : "%s and %d more".formatted(String.join(", ", tables.subList(0, TABLES_SHOWN)), more);
  }

  private static String advice(DropList.Drop newest) {
    var tables = Stream.concat(newest.dropped().stream(), newest.truncated().stream()).toList();
    var namesTables = !newest.incomplete() && !tables.isEmpty() && tables.size() <= TABLES_SHOWN;
    // With an equals sign, no name is taken for an option or for a file of arguments.
    var words = new ArrayList<>(List.of("--to", newest.to(), "--dump"));
    words.add("--database=" + newest.database().orElse(""));
    if (namesTables) {
      tables.forEach(it -> words.add("--table=" + it));
    }
    var command = words.stream().map(ShellWords::quoted).collect(Collectors.joining(" "));
    if (newest.database().isEmpty() || !PlainText.line(command).equals(command)) {
      return "To get the data back, run `matriarch restore --dump` with its --to, --database and"
          + " --table.";
    }
    return "To dump %s just before the newest drop, run:%n  matriarch restore %s"
        .formatted(
            namesTables ? "the tables as they were" : "the whole database as it was", command);
  }

  /** A standby, if one streams, because the search can take much CPU time. */
  static Member searcher(ClusterReport cluster) {
    return StepClient.withData(cluster).stream()
        .filter(it -> !it.isUnreachable() && it.replicates() && it.mayBePromoted())
        .findFirst()
        .orElseGet(() -> BackupList.reader(cluster));
  }

  private static String shown(Instant time) {
    return ScheduledTime.SHOWN.format(
        time.truncatedTo(ChronoUnit.SECONDS).atZone(ZoneId.systemDefault()));
  }
}
