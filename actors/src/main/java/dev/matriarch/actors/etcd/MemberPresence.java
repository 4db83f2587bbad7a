package dev.matriarch.actors.etcd;

import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Silence;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Tracks which members have a key in etcd, and which have lost it. Used only by its actor. */
public final class MemberPresence {
  private final Latest<SortedMap<NodeId, Silence>> silent;
  private SortedMap<NodeId, MemberStatus> present = new TreeMap<>();

  public MemberPresence(Latest<SortedMap<NodeId, Silence>> silent) {
    this.silent = silent;
  }

  /**
   * Updates the silent members, and returns the present ones if anything about them has changed.
   */
  public Optional<SortedMap<NodeId, MemberStatus>> update(EtcdMachineState state) {
    var next = new TreeMap<NodeId, MemberStatus>();
    state
        .memory()
        .ifPresent(it -> it.keys().members().forEach((node, key) -> next.put(node, key.status())));
    state.ownStatus().ifPresent(it -> next.put(it.node(), it));
    if (next.equals(present)) {
      return Optional.empty();
    }
    var gone = new TreeMap<>(silent.get());
    present.forEach((node, last) -> gone.put(node, new Silence(Instant.now(), Optional.of(last))));
    next.keySet().forEach(gone::remove);
    silent.set(Collections.unmodifiableSortedMap(gone));
    present = Collections.unmodifiableSortedMap(next);
    return Optional.of(present);
  }

  /** The REST API URLs of the present members, in a new map. */
  public Map<NodeId, String> apiUrls() {
    var urls = new HashMap<NodeId, String>();
    present.forEach((node, status) -> urls.put(node, status.apiUrl()));
    return urls;
  }
}
