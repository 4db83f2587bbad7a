package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.Explanation.Verdict;
import dev.matriarch.protocol.explain.SiteReasons;
import dev.matriarch.protocol.model.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** An explanation as {@code GET /explain} gives it, as JSON or as lines of text. */
final class ExplanationText {
  private ExplanationText() {}

  static Map<String, Object> json(Identity seenBy, Explanation explanation) {
    var all = new LinkedHashMap<String, Object>();
    all.put("scope", seenBy.scope());
    all.put("seen_by", seenBy.name().value());
    all.put("term", explanation.term());
    explanation.leader().map(NodeId::value).ifPresent(it -> all.put("leader", it));
    all.put("members", members(explanation));
    if (!explanation.sites().isEmpty()) {
      all.put("sites", explanation.sites().stream().map(ExplanationText::json).toList());
    }
    return all;
  }

  private static Map<String, Object> json(SiteReasons.Site site) {
    var row = new LinkedHashMap<String, Object>();
    row.put("name", site.name());
    row.put("members", site.members().stream().map(NodeId::value).toList());
    row.put("may_be_lost", json(site.survivable()));
    return row;
  }

  static List<Map<String, Object>> members(Explanation explanation) {
    return explanation.members().stream().map(ExplanationText::json).toList();
  }

  private static Map<String, Object> json(Explanation.Member member) {
    var row = new LinkedHashMap<String, Object>();
    row.put("name", member.node().value());
    row.put("leader", json(member.leader()));
    row.put("candidate", json(member.candidate()));
    row.put("synchronous", json(member.synchronous()));
    member.source().ifPresent(it -> row.put("source", json(it)));
    return row;
  }

  static Map<String, Object> json(Verdict verdict) {
    var row = new LinkedHashMap<String, Object>();
    row.put("holds", verdict.holds());
    row.put("because", verdict.because());
    return row;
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
