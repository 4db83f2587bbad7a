package dev.matriarch.app.cli.top;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.status.Overview;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.response.BackupStatus;
import dev.matriarch.protocol.response.CloneProgress;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

/**
 * Renders the screen. The most important lines come first, so that they fit on a small terminal.
 */
final class TopScreen {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss z", Locale.ROOT);
  private static final String PLAIN = "\033[0m";
  private static final String BOLD = "\033[1m";
  private static final String GREEN = "\033[32m";
  private static final String YELLOW = "\033[33m";
  private static final String RED = "\033[31m";
  private static final String FAINT = "\033[2m";
  private static final String REVERSED = "\033[7m";
  private static final String INDENT = "  ";
  private static final int BAR = 20;
  private static final int FAILOVERS_SHOWN = 3;

  private final List<String> lines = new ArrayList<>();
  private final Terminal.Size size;

  private TopScreen(Terminal.Size size) {
    this.size = size;
  }

  /**
   * Renders a cluster overview.
   *
   * @param trouble why the overview is out of date, if it is
   * @param chosen the name of the selected member
   * @param below a prompt or the result of an action; empty to show the key bindings
   */
  static List<String> lines(
      JsonNode picture,
      Optional<String> trouble,
      String chosen,
      Optional<String> below,
      Terminal.Size size) {
    var screen = new TopScreen(size);
    var cluster = Overview.clusterIn(picture);
    if (cluster.isEmpty()) {
      screen.addWrapped("", trouble.orElse("connecting to the agents …"));
      return screen.withFoot(below);
    }
    screen.wellbeing(picture, cluster.get(), trouble);
    screen.members(picture, cluster.get().members(), chosen);
    screen.failovers(picture.path("failovers"));
    screen.happened(picture.path("happened"));
    return screen.withFoot(below);
  }

  private void wellbeing(JsonNode picture, ClusterReport cluster, Optional<String> trouble) {
    var wellbeing = picture.path("wellbeing");
    var color = color(wellbeing);
    addWrapped(
        trouble.isPresent() ? RED : (color.isEmpty() ? GREEN : color) + BOLD,
        trouble
            .map(it ->
                "%s: State unknown (%s). The information below is out of date."
                    .formatted(cluster.scope(), it))
            .orElse(
                "%s: %s (live from %s)"
                    .formatted(
                        cluster.scope(),
                        wellbeing.path("headline").asText(),
                        picture.path("seen_by").asText())));
    var concerns = wellbeing.path("concerns");
    for (var it : concerns) {
      addWrapped(
          color(it), "! %s. %s".formatted(it.path("text").asText(), it.path("advice").asText()));
    }
    cluster
        .ifLeaderLost()
        .map(ClusterReport.Forecast::text)
        .filter(it -> !concerns.findValuesAsText("text").contains(it))
        .ifPresent(it -> addWrapped("", it));
    for (var member : cluster.members()) {
      member.backup().flatMap(BackupStatus::text).ifPresent(it -> addWrapped("", it));
    }
  }

  /** Empty unless the cluster, member or condition has a warning or an alarm. */
  private static String color(JsonNode judged) {
    return switch (judged.path("weight").asText()) {
      case "alarm" -> RED;
      case "warning" -> YELLOW;
      default -> "";
    };
  }

  private void members(JsonNode picture, List<ClusterReport.Member> members, String chosen) {
    var width = members.stream().mapToInt(it -> it.name().length()).max().orElse(0);
    var form = "%-" + Math.max(width, "MEMBER".length()) + "s  %-14s %-21s %3s %9s %4s  %s";
    add("", "");
    add(FAINT, form.formatted("MEMBER", "ROLE", "STATE", "TL", "LAG", "DISK", "ADDRESS"));
    for (var it : members) {
      var name = it.name();
      var isChosen = name.equals(chosen);
      var health = picture.path("wellbeing").path("members").path(name);
      add(
          (isChosen ? REVERSED : "") + (it.leads() ? BOLD : "") + color(health),
          form.formatted(
              name,
              it.isWitness() ? "witness" : it.role().replace('_', ' '),
              health.path("state").asText(DisplayText.memberState(it.state())),
              it.timeline().map(String::valueOf).orElse(""),
              it.receiveLag().orElse("") instanceof Number lag ? bytes(lag.longValue()) : "",
              fullest(picture.path("disks").path(name)),
              it.postgres().map(Endpoint::format).orElse("")));
      it.progress().ifPresent(this::progress);
    }
  }

  private static String fullest(JsonNode disks) {
    return elements(disks).stream()
        .map(it ->
            100
                - 100
                    * it.path("free_bytes").asLong()
                    / Math.max(1, it.path("size_bytes").asLong()))
        .max(Long::compare)
        .map(it -> it + "%")
        .orElse("");
  }

  private void progress(CloneProgress work) {
    var percent = work.percent().orElse(0);
    var done = percent * BAR / 100;
    var amount =
        work.percent().isPresent()
            ? "[%s%s] %s".formatted("#".repeat(done), "-".repeat(BAR - done), work.amount().text())
            : "starting";
    addWrapped("", "  from %s: %s; %s".formatted(work.origin(), amount, work.because()));
  }

  private void failovers(JsonNode all) {
    var last = elements(all).reversed();
    if (last.isEmpty()) {
      return;
    }
    add("", "");
    add(FAINT, "FAILOVERS (phases in ms)");
    for (var it : last.subList(0, Math.min(FAILOVERS_SHOWN, last.size()))) {
      var took =
          it.has("until_writable_ms")
              ? " after %d ms".formatted(it.path("until_writable_ms").asLong())
              : "";
      var phases =
          it.path("phases_ms").properties().stream()
              .map(phase -> DisplayText.phase(phase.getKey()) + " " + phase.getValue().asText())
              .collect(Collectors.joining(", "));
      add(
          "",
          "%s  %s took over from %s%s: %s"
              .formatted(
                  time(it.path("at").asText()),
                  it.path("to").asText(),
                  it.path("from").asText(),
                  took,
                  DisplayText.cause(it.path("cause").asText())));
      if (!phases.isEmpty()) {
        add(FAINT, INDENT + phases);
      }
    }
  }

  private void happened(JsonNode all) {
    var newest = elements(all).reversed();
    if (!newest.isEmpty()) {
      add("", "");
      add(FAINT, "EVENTS");
      newest.forEach(it -> add("", time(it.path("at").asText()) + "  " + it.path("text").asText()));
    }
  }

  private static String time(String at) {
    try {
      return OffsetDateTime.parse(at).atZoneSameInstant(ZoneId.systemDefault()).format(TIME);
    } catch (DateTimeException unknown) {
      return "";
    }
  }

  private static String bytes(long number) {
    var units = List.of("B", "kB", "MB", "GB", "TB");
    var unit = 0;
    double value = number;
    while (value >= 1024 && unit < units.size() - 1) {
      value /= 1024;
      unit++;
    }
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", value, units.get(unit));
  }

  private static List<JsonNode> elements(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), false).toList();
  }

  /**
   * Adds a line, cut to the width and without control characters, which user input could contain.
   */
  private void add(String style, String text) {
    lines.add(styled(style, text));
  }

  private void addWrapped(String style, String text) {
    lines.addAll(wrapped(style, text));
  }

  /** Wraps at spaces, and indents continuation lines. */
  private List<String> wrapped(String style, String text) {
    var parts = new ArrayList<String>();
    var rest = PlainText.line(text);
    while (rest.length() > size.columns()) {
      var blank = rest.lastIndexOf(' ', size.columns());
      if (blank <= INDENT.length()) {
        break;
      }
      parts.add(styled(style, rest.substring(0, blank)));
      rest = INDENT + rest.substring(blank).stripLeading();
    }
    parts.add(styled(style, rest));
    return parts;
  }

  private String styled(String style, String text) {
    var plain = PlainText.line(text);
    var shown =
        plain.codePointCount(0, plain.length()) > size.columns()
            ? plain.substring(0, plain.offsetByCodePoints(0, size.columns() - 1)) + "…"
            : plain;
    return style.isEmpty() ? shown : style + shown + PLAIN;
  }

  private List<String> withFoot(Optional<String> below) {
    var style = below.isPresent() ? BOLD : FAINT;
    var text =
        below.orElse("↑↓ select  l switch over  r restart  c reinitialize  p pause/resume  q quit");
    var wrapped = wrapped(style, text);
    var foot = wrapped.size() <= size.rows() / 2 ? wrapped : List.of(styled(style, text));
    var room = Math.max(0, size.rows() - foot.size());
    var all = new ArrayList<>(lines.subList(0, Math.min(room, lines.size())));
    IntStream.range(all.size(), room).forEach(_ -> all.add(""));
    all.addAll(foot);
    return all;
  }
}
