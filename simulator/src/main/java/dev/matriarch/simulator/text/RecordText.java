package dev.matriarch.simulator.text;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Formats a cluster record, or its changes, for traces. */
public final class RecordText {
  private static final ClusterRecord NOTHING =
      new ClusterRecord(
          0,
          Optional.empty(),
          Optional.empty(),
          0,
          VoterSet.withUnknownStores(Set.of()),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          0,
          Optional.empty(),
          Map.of("n", 0));

  private RecordText() {}

  /** Describes how {@code value} differs from the previous record. */
  public static String of(VersionedRecord value, Optional<ClusterRecord> before) {
    var news = news(before.orElse(NOTHING), value.record());
    return value.version() + (news.isEmpty() ? "" : ": " + String.join(", ", news));
  }

  private static List<String> news(ClusterRecord was, ClusterRecord now) {
    var news = new ArrayList<String>();
    if (!was.leader().equals(now.leader())) {
      news.add(now.leader().map(it -> "leader " + it).orElse("no leader"));
    }
    if (was.timeline() != now.timeline()) {
      news.add("timeline " + now.timeline());
    }
    if (was.ttlMs() != now.ttlMs()) {
      news.add("ttl " + now.ttlMs() + " ms");
    }
    if (!was.voters().equals(now.voters())) {
      news.add("voters " + voters(now.voters()));
    }
    if (!was.outgoing().equals(now.outgoing())) {
      news.add(
          now.outgoing()
              .map(it -> "and still " + voters(it))
              .orElse("the voters before them no longer count"));
    }
    if (!was.sync().equals(now.sync())) {
      news.add(now.sync().map(RecordText::sync).orElse("asynchronous"));
    }
    if (!was.systemIdentifier().equals(now.systemIdentifier())) {
      now.systemIdentifier().ifPresent(it -> news.add("the data are " + it));
    }
    if (!was.generation().equals(now.generation())) {
      now.generation().ifPresent(it -> news.add("new data on " + it.holders()));
    }
    if (!was.config().equals(now.config())) {
      news.add("another configuration");
    }
    return news;
  }

  private static String voters(VoterSet voters) {
    return voters.stores().entrySet().stream()
        .map(it -> it.getValue().value().isEmpty() ? it.getKey() + "?" : it.getValue().value())
        .collect(Collectors.joining(" "));
  }

  /** Lists only member names; the IDs of their data directories would not help a reader. */
  private static String sync(SyncSet set) {
    var nodes = new TreeSet<NodeId>();
    set.members().forEach(it -> nodes.add(it.node()));
    var names = nodes.stream().map(NodeId::value).collect(Collectors.joining(" "));
    return "each commit on %d of {%s}".formatted(set.copies(), names);
  }
}
