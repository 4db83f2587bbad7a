package dev.matriarch.simulator.world;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.simulator.basis.Program;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The exchange of member statuses among agents with the built-in election. */
public final class Gossip {
  private static final long EVERY_US = 1_000_000;

  private record Entry(MemberStatus status, long atUs) {}

  private final Host host;
  private final Program agent;
  private final Consumer<MemberStatus> toAll;
  private final Consumer<SortedMap<NodeId, MemberStatus>> heard;

  private final SortedMap<NodeId, Entry> entries = new TreeMap<>();
  private Optional<MemberStatus> ownStatus = Optional.empty();

  public Gossip(
      Host host, Consumer<MemberStatus> toAll, Consumer<SortedMap<NodeId, MemberStatus>> heard) {
    this.host = host;
    this.toAll = toAll;
    this.heard = heard;
    agent = host.agent();

    agent.later(EVERY_US, this::repeat);
  }

  /** What other members wait for is sent at once, and the rest periodically. */
  public void publish(MemberStatus status) {
    var isNews =
        ownStatus
            .filter(it ->
                !status.hasUrgentChangeSince(it)
                    && status.ability().equals(it.ability())
                    && status.incarnation().equals(it.incarnation()))
            .isEmpty();
    ownStatus = Optional.of(status);
    if (isNews) {
      toAll.accept(status);
    }
  }

  public void hear(MemberStatus status) {
    var before = entries.put(status.node(), new Entry(status, host.world.time.nowUs()));
    if (before == null || !before.status().equals(status)) {
      show();
    }
  }

  private void repeat() {
    ownStatus.ifPresent(toAll);
    if (entries.values().removeIf(it -> host.world.time.nowUs() - it.atUs() > 3 * EVERY_US)) {
      show();
    }
    agent.later(EVERY_US, this::repeat);
  }

  private void show() {
    var all = new TreeMap<NodeId, MemberStatus>();
    entries.forEach((node, entry) -> all.put(node, entry.status()));
    heard.accept(all);
  }
}
