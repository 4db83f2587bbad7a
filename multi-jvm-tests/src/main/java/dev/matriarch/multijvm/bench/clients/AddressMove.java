package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.cluster.VirtualIp;
import java.time.Duration;
import java.util.List;

/**
 * What became of the virtual IP in one event.
 *
 * @param absent the longest time for which no running host had it
 */
record AddressMove(Duration absent, boolean onTwoHosts) {
  /** Evaluates the changes. The last one must have assigned the address to a host. */
  static AddressMove of(List<VirtualIp.Change> changes) {
    var absent = 0L;
    for (var index = 1; index < changes.size(); index++) {
      var before = changes.get(index - 1);
      if (before.hosts().isEmpty()) {
        absent = Math.max(absent, changes.get(index).nanos() - before.nanos());
      }
    }
    return new AddressMove(
        Duration.ofNanos(absent), changes.stream().anyMatch(it -> it.hosts().size() > 1));
  }
}
