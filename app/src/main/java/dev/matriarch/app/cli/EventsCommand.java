package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.actors.event.Event;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.MemberEvents;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.app.table.Table;
import dev.matriarch.app.table.TextTable;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.status.text.RequestText;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code events}: the events of all members, oldest first. */
@Command(
    name = "events",
    description = "Show failovers, conditions and operators' requests, in order.")
public final class EventsCommand extends ClusterCommand {
  private static final int DEFAULT_LIMIT = 50;
  private static final List<String> FIELDS =
      List.of(
          "id",
          "at",
          "kind",
          "severity",
          "member",
          "code",
          "text",
          "advice",
          "user",
          "address",
          "request",
          "reason");
  private static final List<String> COLUMNS =
      List.of("Time (UTC)", "Member", "Severity", "Event", "Details");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** One long message must not widen the whole table. */
  private static final int DETAILS_WIDTH = 70;

  @Mixin private final FormatOption format = new FormatOption();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Show only events since TIME: an age such as 30min, 2h or 7d, or a time such as"
              + " 2027-03-14 or '2027-03-14 02:00', in UTC unless it has an offset.")
  private Optional<String> since = Optional.empty();

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "COUNT",
      description = "Show only the last COUNT events (default: 50, or all with --since).")
  private Optional<Integer> limit = Optional.empty();

  @Override
  public Integer call() {
    var from = since.map(EventsCommand::start).orElse(Instant.MIN);
    int count = limit.orElse(since.isPresent() ? Integer.MAX_VALUE : DEFAULT_LIMIT);
    if (count < 1) {
      throw new CliFailure("--limit must be at least 1");
    }
    try (var agents = agents()) {
      if (!clusterName.scopes().isEmpty()) {
        TargetCluster.cluster(agents, clusterName.scopes());
      }
      var read = MemberEvents.read(agents);
      var shown =
          Event.newest(
              read.events().stream().filter(it -> !it.at().isBefore(from)).toList(), count);
      out().println(render(shown));
      read.missing()
          .forEach((name, why) ->
              err().println("warning: the events of %s are missing: %s".formatted(name, why)));
      if (read.hidesRequesters()
          && shown.stream().anyMatch(it -> it.get("kind").startsWith("request"))) {
        err()
            .println(
                "note: who sent a request is shown only with a login. Run the command on a member,"
                    + " or use -c with a file that has the current login.");
      }
    }
    return 0;
  }

  private static Instant start(String text) {
    return Quantity.duration(text)
        .filter(Duration::isPositive)
        .map(Instant.now()::minus)
        .orElseGet(() -> time(text));
  }

  private static Instant time(String text) {
    try {
      var time = ScheduledTime.read(text.contains(":") ? text : text + "T00:00");
      return time instanceof LocalDateTime local
          ? local.toInstant(ZoneOffset.UTC)
          : Instant.from(time);
    } catch (DateTimeException _) {
      throw new CliFailure(
          "--since: '%s' is not valid. Specify an age such as 30min, 2h or 7d, or a time such as 2027-03-14T02:00."
              .formatted(text));
    }
  }

  private String render(List<Event> events) {
    if (format.get() != OutputFormat.PRETTY) {
      return new Table(FIELDS, events.stream().map(EventsCommand::fields).toList())
          .render(format.get(), "");
    }
    return events.isEmpty()
        ? "No events."
        : new Table(COLUMNS, events.stream().map(EventsCommand::row).toList())
            .render(format.get(), "");
  }

  private static SequencedMap<String, JsonNode> fields(Event event) {
    var row = new LinkedHashMap<String, JsonNode>();
    event.json().forEachEntry(row::put);
    return row;
  }

  private static SequencedMap<String, JsonNode> row(Event event) {
    var details =
        Stream.of("request", "user", "address", "reason")
            .filter(event.fields()::containsKey)
            .map(it -> "; %s: %s".formatted(it, event.get(it)))
            .collect(Collectors.joining("", RequestText.of(event.get("text")), ""));
    var cells =
        List.of(
            TIME.format(event.at()),
            event.get("member"),
            event.get("severity"),
            event.fields().getOrDefault("code", event.get("kind")),
            TextTable.wrapped(details, DETAILS_WIDTH));
    var row = new LinkedHashMap<String, JsonNode>();
    for (var column = 0; column < COLUMNS.size(); column++) {
      row.put(COLUMNS.get(column), TextNode.valueOf(cells.get(column)));
    }
    return row;
  }
}
