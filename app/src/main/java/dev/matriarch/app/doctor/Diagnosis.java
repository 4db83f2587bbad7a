package dev.matriarch.app.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.app.table.Table;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * All findings, as they are printed.
 *
 * @param acknowledged empty without a running cluster, which stores them
 */
public record Diagnosis(List<Finding> findings, Optional<AcknowledgedWarnings> acknowledged) {
  private static final List<String> COLUMNS =
      List.of("Member", "Check", "Status", "Finding", "Hint", "ID", "Acknowledged");

  /** Removes duplicates, because several agents report the same cluster-wide findings. */
  public Diagnosis {
    var seen = new HashSet<Finding>();
    findings = findings.stream().filter(it -> seen.add(withoutAmounts(it))).toList();
  }

  /** The agents see a condition at different moments. */
  private static Finding withoutAmounts(Finding it) {
    var text = isCondition(it) ? it.text().replaceAll("\\b\\d+\\b", "") : it.text();
    return new Finding(it.member(), it.check(), it.status(), text, it.hint());
  }

  /** Conditions are printed first, in the order in which they were reported: causes first. */
  private static boolean isCondition(Finding it) {
    return it.check().equalsIgnoreCase(Check.CLUSTER.name());
  }

  /**
   * Whether the command exits with status 1.
   *
   * @param strict whether warnings and checks that could not be made are failures too
   */
  public boolean fails(boolean strict) {
    return count(Status.ERROR) > 0 || (strict && count(Status.WARNING) + count(Status.UNKNOWN) > 0);
  }

  private long count(Status status) {
    return findings.stream().filter(it -> it.status() == status && reason(it).isEmpty()).count();
  }

  /** Why the finding is acknowledged. */
  private Optional<String> reason(Finding finding) {
    return acknowledged.flatMap(it -> it.of(finding)).map(AcknowledgedWarnings.Entry::reason);
  }

  /**
   * Renders the findings without a trailing newline.
   *
   * @param verbose whether the text format lists each passed check; the other formats always do
   */
  public String render(OutputFormat format, boolean verbose) {
    return format == OutputFormat.PRETTY
        ? text(verbose)
        : new Table(
                COLUMNS,
                findings.stream()
                    .sorted(Comparator.comparing(Finding::member))
                    .map(this::row)
                    .toList(),
                true)
            .render(format, "");
  }

  private SequencedMap<String, JsonNode> row(Finding it) {
    var cells =
        List.of(
            it.member(),
            it.check(),
            it.status().text(),
            it.text(),
            it.hint(),
            it.id().orElse(""),
            reason(it).orElse(""));
    var row = new LinkedHashMap<String, JsonNode>();
    for (var i = 0; i < cells.size(); i++) {
      row.put(COLUMNS.get(i), TextNode.valueOf(cells.get(i)));
    }
    return row;
  }

  /** Not a table: the findings are too long for a terminal's width. */
  private String text(boolean verbose) {
    var lines = new ArrayList<String>();
    findings.stream()
        .collect(
            Collectors.groupingBy(
                (Finding it) -> isCondition(it) ? "" : it.member(),
                TreeMap::new,
                Collectors.toList()))
        .forEach((member, own) -> {
          lines.add(member.isEmpty() ? "Cluster" : "Member " + member);
          var passed = passed(own);
          if (!verbose && !passed.isEmpty()) {
            lines.add("  ok       " + String.join(", ", passed));
          }
          own.stream()
              .filter(it -> (verbose || it.status() != Status.OK) && reason(it).isEmpty())
              .sorted(Comparator.comparing(it -> isCondition(it) ? Status.OK : it.status()))
              .forEach(it -> {
                lines.add("  %-8s %s: %s".formatted(it.status().text(), it.check(), it.text()));
                if (!it.hint().isEmpty()) {
                  lines.add("           Hint: " + it.hint());
                }
                acknowledged
                    .flatMap(_ -> it.id())
                    .map(
                        "           To accept it: matriarch acknowledge %s --reason TEXT"
                            ::formatted)
                    .ifPresent(lines::add);
              });
        });
    acknowledged.filter(it -> !it.byId().isEmpty()).ifPresent(it -> lines.addAll(text(it)));
    lines.add(
        "Errors: %d, warnings: %d, not checked: %d, passed: %d"
            .formatted(
                count(Status.ERROR),
                count(Status.WARNING),
                count(Status.UNKNOWN),
                count(Status.OK)));
    return String.join("\n", lines);
  }

  /** Also lists those that no longer apply, so that they can be withdrawn. */
  private List<String> text(AcknowledgedWarnings all) {
    var lines = new ArrayList<>(List.of("Acknowledged"));
    all.byId()
        .forEach((id, entry) -> {
          var members =
              findings.stream()
                  .filter(it -> it.id().equals(Optional.of(id)) && reason(it).isPresent())
                  .map(it -> it.member().isEmpty() ? "cluster" : it.member())
                  .collect(Collectors.joining(", "));
          lines.add(
              "  %s (%s): %s"
                  .formatted(id, members.isEmpty() ? "no longer found" : members, entry.finding()));
          lines.add("           Reason: " + entry.reason());
        });
    return lines;
  }

  /** The checks whose findings are all OK. */
  private static List<String> passed(List<Finding> findings) {
    return findings.stream()
        .map(Finding::check)
        .distinct()
        .filter(check ->
            findings.stream().allMatch(it -> !it.check().equals(check) || it.status() == Status.OK))
        .toList();
  }
}
