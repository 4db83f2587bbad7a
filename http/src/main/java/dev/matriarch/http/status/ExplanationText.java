package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.explain.SiteReasons;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.response.ExplainReport;
import java.util.ArrayList;
import java.util.List;

/** An explanation as {@code GET /explain} gives it, as JSON or as lines of text. */
final class ExplanationText {
  private ExplanationText() {}

  static ExplainReport json(Identity seenBy, Explanation explanation) {
    return new ExplainReport(
        seenBy.scope(),
        seenBy.name().value(),
        explanation.term(),
        explanation.leader().map(NodeId::value),
        members(explanation),
        explanation.sites().stream().map(ExplanationText::json).toList());
  }

  private static ExplainReport.Site json(SiteReasons.Site site) {
    return new ExplainReport.Site(
        site.name(), site.members().stream().map(NodeId::value).toList(), json(site.survivable()));
  }

  static List<ExplainReport.Member> members(Explanation explanation) {
    return explanation.members().stream().map(ExplanationText::json).toList();
  }

  private static ExplainReport.Member json(Explanation.Member member) {
    return new ExplainReport.Member(
        member.node().value(),
        json(member.leader()),
        json(member.candidate()),
        json(member.synchronous()),
        member.source().map(ExplanationText::json));
  }

  static ExplainReport.Verdict json(Verdict verdict) {
    return new ExplainReport.Verdict(verdict.holds(), verdict.because());
  }

  static String text(Identity seenBy, Explanation explanation) {
    var lines = new ArrayList<String>();
    lines.add(
        "cluster %s as seen by %s, term %d"
            .formatted(seenBy.scope(), seenBy.name(), explanation.term()));
    for (var member : explanation.members()) {
      lines.addAll(
          List.of(
              line(member.node(), "leader", member.leader()),
              line(member.node(), "candidate", member.candidate()),
              line(member.node(), "synchronous", member.synchronous())));
      member.source().ifPresent(it -> lines.add(line(member.node(), "source", it)));
    }
    explanation
        .sites()
        .forEach(it -> lines.add(line("site " + it.name(), "may be lost", it.survivable())));
    return String.join("\n", lines) + "\n";
  }

  private static String line(Object subject, String question, Verdict verdict) {
    return "%s %s: %s, %s"
        .formatted(subject, question, verdict.holds() ? "yes" : "no", verdict.because());
  }
}
