package dev.matriarch.actors.replacement;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.OfferedData;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.status.NodeView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of checking the data that a member offers.
 *
 * @param data empty if it cannot be read; a problem then says why
 * @param isAccepted see {@link AcceptDataPolicy#isAccepted}
 */
record DataCheck(Optional<OfferedData> data, boolean isAccepted, List<String> problems) {

  /** Why the data must not be prepared. */
  Optional<String> refusal(AcceptDataRequest.Prepare request, NodeView view) {
    if (isAccepted) {
      return Optional.empty();
    }
    if (!problems.isEmpty()) {
      return Optional.of(String.join("\n", problems));
    }
    if (!data.orElseThrow().fingerprint().equals(request.expected())) {
      return Optional.of("the data has changed since it was checked. Run the command again.");
    }
    return view.record()
        .flatMap(ClusterRecord::generation)
        .map(Generation::id)
        .filter(it -> request.id().equals(Optional.of(it)))
        .map(_ -> "the ID is that of the current data");
  }

  /** The response of the step {@code check}. */
  String json(NodeView view) {
    var json = JsonNodeFactory.instance.objectNode();
    problems.forEach(json.putArray("problems")::add);
    json.put("accepted", isAccepted);
    data.ifPresent(it ->
        json.putObject("new")
            .put("system_identifier", it.systemIdentifier())
            .put("major", it.major())
            .put("timeline", it.position().timeline())
            .put("lsn", it.position().lsn().toString())
            .put("fingerprint", it.fingerprint()));
    var current = json.putObject("current");
    view.record().ifPresent(it -> current.put("timeline", it.timeline()));
    var identifier = view.record().flatMap(ClusterRecord::systemIdentifier);
    identifier.ifPresent(it -> current.put("system_identifier", it));
    var running =
        view.members().values().stream()
            .filter(it -> it.systemIdentifier().equals(identifier))
            .toList();
    running.stream()
        .flatMap(it -> it.serverVersion().stream())
        .findFirst()
        .map(it -> it / 10_000)
        .or(() -> view.record().flatMap(ClusterRecord::generation).map(Generation::major))
        .ifPresent(it -> current.put("major", it));
    Stream.concat(
            running.stream().flatMap(it -> it.newest().stream()),
            view.lastLeaderPosition().map(Position::lsn).stream())
        .max(Comparator.naturalOrder())
        .ifPresent(it -> current.put("lsn", it.toString()));
    return json.toString();
  }
}
