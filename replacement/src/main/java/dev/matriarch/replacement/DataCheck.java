package dev.matriarch.replacement;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.OfferedData;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.response.DataComparison;
import dev.matriarch.protocol.status.ClusterVersion;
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
    var offered =
        data.map(it ->
            new DataComparison.Data(
                Optional.of(it.systemIdentifier()),
                Optional.of(it.major()),
                Optional.of(it.position().timeline()),
                Optional.of(it.position().lsn().toString()),
                Optional.of(it.fingerprint())));
    var identifier = view.record().flatMap(ClusterRecord::systemIdentifier);

    var running =
        view.members().values().stream()
            .filter(it -> it.systemIdentifier().equals(identifier))
            .toList();
    var end =
        Stream.concat(
                running.stream().flatMap(it -> it.newest().stream()),
                view.lastLeaderPosition().map(Position::lsn).stream())
            .max(Comparator.naturalOrder());
    var current =
        new DataComparison.Data(
            identifier,
            ClusterVersion.major(view),
            view.record().map(ClusterRecord::timeline),
            end.map(Lsn::toString),
            Optional.empty());
    return ResponseJson.write(new DataComparison(problems, isAccepted, offered, current));
  }
}
