package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * An agent's progress in leaving etcd, which it keeps on disk.
 *
 * @param attempt the etcd revision of the invitation; see {@link Attempt}
 * @param members the voters, with the addresses of their agents
 * @param left whether the election decides on leadership; otherwise it only runs beside etcd
 */
public record LeavingNote(long attempt, Map<NodeId, Endpoint> members, boolean left) {
  public LeavingNote {
    members = OrderedCopy.map(members);
  }

  /** The members as YAML for the {@code cluster} section of the configuration file. */
  public String section() {
    return new TreeMap<>(members)
        .entrySet().stream()
            .map(it -> it.getKey() + ": " + it.getValue().format())
            .collect(Collectors.joining(", ", "members: {", "}"));
  }

  /** The attempt whose election runs beside etcd. Empty after leaving, when all votes count. */
  public Optional<Attempt> beside() {
    return left ? Optional.empty() : Optional.of(new Attempt(attempt));
  }
}
