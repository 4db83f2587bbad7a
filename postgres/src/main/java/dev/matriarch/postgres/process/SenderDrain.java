package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Terminates the {@link ShutdownBlockers} of one fast shutdown once their time is up. */
final class SenderDrain {
  private static final Logger LOG = LoggerFactory.getLogger(SenderDrain.class);

  private final Duration limit;
  private final List<ReplicationSlot> slots;
  private final Set<Integer> spared;
  private final Set<ProcessId> terminated = new HashSet<>();
  private final SortedSet<String> names = new TreeSet<>();
  private Optional<Long> blockedSince = Optional.empty();

  /**
   * @param limit for logical senders and those that are behind; the others get twice as long
   * @param slots as they were before the shutdown, during which no query is possible
   * @param spared the PIDs of senders that are never terminated
   */
  SenderDrain(Duration limit, List<ReplicationSlot> slots, Set<Integer> spared) {
    this.spared = spared;
    this.limit = limit;
    this.slots = slots;
  }

  /**
   * Called repeatedly while only WAL senders delay the checkpoint. One that is reporting its
   * termination to a silent client needs a second signal.
   */
  void unblock(ProcessId postmaster) {
    var now = System.nanoTime();
    var since = blockedSince.orElse(now);
    blockedSince = Optional.of(since);
    if (now - since < limit.toNanos()) {
      return;
    }
    var behind = ShutdownBlockers.behind(postmaster);
    for (var sender : ShutdownBlockers.all(postmaster)) {
      if (spared.contains(sender.pid())) {
        continue;
      }
      var slot =
          slots.stream().filter(it -> it.sender().equals(Optional.of(sender.pid()))).findAny();
      if (behind.contains(sender)
          || slot.filter(it -> !it.isPhysical()).isPresent()
          || now - since >= 2 * limit.toNanos()) {
        if (terminated.add(sender)) {
          var name = slot.map(it -> "slot " + it.name()).orElseGet(() -> title(sender));
          names.add(name);
          LOG.warn("terminating a WAL sender that blocks the shutdown: {}", name);
        }
        sender.signal(PosixCalls.SIGTERM);
      }
    }
  }

  private static String title(ProcessId sender) {
    return sender.commandLine().map(String::trim).orElse("process " + sender.pid());
  }

  boolean hasTerminated() {
    return !terminated.isEmpty();
  }

  /** To be appended to the result of the stop. */
  String summary() {
    return names.isEmpty() ? "" : "; it was blocked by " + String.join(", ", names);
  }
}
