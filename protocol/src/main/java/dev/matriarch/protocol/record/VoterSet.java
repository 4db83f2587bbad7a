package dev.matriarch.protocol.record;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.matriarch.protocol.model.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/** The voting members, each with the ID of the state file that it must vote with. */
public record VoterSet(@JsonValue SortedMap<NodeId, StoreId> stores) {

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public VoterSet {
    stores = Collections.unmodifiableSortedMap(new TreeMap<>(stores));
  }

  /** A set of configured members whose store IDs are not known yet. */
  public static VoterSet withUnknownStores(Collection<NodeId> members) {
    var stores = new TreeMap<NodeId, StoreId>();
    members.forEach(member -> stores.put(member, StoreId.UNKNOWN));
    return new VoterSet(stores);
  }

  public boolean contains(Voter voter) {
    return voter.store().equals(stores.get(voter.node()));
  }

  /** Whether {@code voters} hold more than half of the votes. */
  public boolean hasMajority(Collection<Voter> voters) {
    return voters.stream().filter(this::contains).distinct().count() >= majority();
  }

  @JsonIgnore
  public int majority() {
    return stores.size() / 2 + 1;
  }

  public VoterSet with(Voter voter) {
    var changed = new TreeMap<>(stores);
    changed.put(voter.node(), voter.store());
    return new VoterSet(changed);
  }

  public VoterSet without(NodeId node) {
    var changed = new TreeMap<>(stores);
    changed.remove(node);
    return new VoterSet(changed);
  }
}
