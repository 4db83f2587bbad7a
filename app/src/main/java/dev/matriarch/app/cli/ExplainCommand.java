package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.table.FormatOption;
import dev.matriarch.app.table.Table;
import dev.matriarch.protocol.response.ExplainReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code explain}: shows the reasons for each member's role. */
@Command(
    name = "explain",
    description =
        "Explain why each member is or is not the leader, a failover candidate and a synchronous"
            + " standby.")
public final class ExplainCommand extends ClusterCommand {

  private static final List<String> COLUMNS = List.of("Member", "Question", "Answer", "Because");

  @Mixin private final FormatOption format = new FormatOption();

  @Parameters(arity = "0..1", paramLabel = "MEMBER", description = "Show only this member.")
  private Optional<String> node = Optional.empty();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var explanation = agents.explanation();
      var title =
          " Cluster: %s, as seen by %s, term %d "
              .formatted(explanation.scope(), explanation.seenBy(), explanation.term());
      out().println(rows(explanation, node).render(format.get(), title));
    }
    return 0;
  }

  /**
   * The rows of each member, and one for each site.
   *
   * @throws CliFailure if {@code node} is given and is not a member
   */
  static Table rows(ExplainReport explanation, Optional<String> node) {
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    var names = new ArrayList<String>();
    for (var member : explanation.members()) {
      var name = member.name();
      names.add(name);
      if (node.isEmpty() || node.get().equals(name)) {
        rows.add(row(name, "leader", member.leader()));
        rows.add(row(name, "candidate", member.candidate()));
        rows.add(row(name, "synchronous", member.synchronous()));
        member.source().ifPresent(it -> rows.add(row(name, "source", it)));
      }
    }
    if (node.isEmpty()) {
      for (var site : explanation.sites()) {
        rows.add(row("site " + site.name(), "may be lost", site.mayBeLost()));
      }
    }
    if (rows.isEmpty() && node.isPresent()) {
      throw new CliFailure(
          "member \"%s\" does not exist. Members: %s."
              .formatted(node.get(), String.join(", ", names)));
    }
    return new Table(COLUMNS, rows);
  }

  private static SequencedMap<String, JsonNode> row(
      String member, String question, ExplainReport.Verdict verdict) {
    var row = new LinkedHashMap<String, JsonNode>();
    row.put("Member", TextNode.valueOf(member));
    row.put("Question", TextNode.valueOf(question));
    row.put("Answer", TextNode.valueOf(verdict.holds() ? "yes" : "no"));
    row.put("Because", TextNode.valueOf(verdict.because()));
    return row;
  }
}
