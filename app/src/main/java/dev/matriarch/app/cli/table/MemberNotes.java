package dev.matriarch.app.cli.table;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import dev.matriarch.protocol.status.Procedure;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Human-readable notes about a member that fit into no column. */
final class MemberNotes {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(ZoneId.systemDefault());
  private static final long MEGABYTE = 1024 * 1024;

  private MemberNotes() {}

  /** Sentences without a final period; empty for a healthy member. */
  static List<String> of(Member member) {
    var notes =
        Stream.of(
                Optional.of(member.text("since"))
                    .filter(it -> !it.isEmpty())
                    .map(it -> "unreachable since " + TIME.format(Instant.parse(it))),
                Optional.of(member.json().path("progress"))
                    .filter(JsonNode::isObject)
                    .map(it -> "%s from %s".formatted(member.state(), progress(it))),
                Optional.of(member.text("procedure"))
                    .filter(it -> !it.isEmpty())
                    .map(Procedure::describe),
                Optional.of("has no vote, so it does not count toward the quorum")
                    .filter(_ -> !member.json().path("voting").asBoolean(true)),
                Optional.of(member.text("trouble")).filter(it -> !it.isEmpty()),
                Optional.of(member.text("rehearsal_failure")).filter(it -> !it.isEmpty()))
            .flatMap(Optional::stream);
    return Stream.concat(notes, member.json().path("problems").valueStream().map(JsonNode::asText))
        .map(it -> "%s: %s".formatted(member.name(), it))
        .toList();
  }

  private static String progress(JsonNode it) {
    var amount =
        it.has("percent")
            ? ", %d of %d MB (%d %%)"
                .formatted(
                    it.path("copied_bytes").asLong() / MEGABYTE,
                    it.path("total_bytes").asLong() / MEGABYTE,
                    it.path("percent").asInt())
            : "";
    return it.path("from").asText() + amount + "; reason: " + it.path("because").asText();
  }
}
