package dev.matriarch.routing.address;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.guardian.GuardianClock;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the node machine's orders to the address keepers, and reports those that fail. Whatever
 * may block, such as listing the interfaces, runs on other threads than the supervisor's.
 */
public final class VirtualAddresses implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VirtualAddresses.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration GONE_POLL = Duration.ofMillis(2);

  /** Longer than the node machine waits. */
  private static final Duration GONE_TIMEOUT = Duration.ofSeconds(5);

  /** A keeper's restart, and a new leader's wait for the address lease, are no problem. */
  private static final int FAILED_CHECKS = 4;

  private final Path directory;
  private final NodeInbox inbox;
  private final Problems problems;

  @GuardedBy("this")
  private final Map<KeeperPipe, BackgroundTask> watchers = new HashMap<>();

  private final CompletableFuture<GuardianClock> clock = new CompletableFuture<>();
  private volatile List<KeeperPipe> pipes = List.of();

  @GuardedBy("this")
  private List<String> configured = List.of();

  private volatile boolean isPrimary;
  private volatile Duration heldUntil = Duration.ZERO;

  public VirtualAddresses(
      Path directory, List<String> addresses, NodeInbox inbox, Problems problems) {
    this.inbox = inbox;
    this.problems = problems;
    this.directory = directory;
    configure(addresses);
  }

  /**
   * Drops the addresses that are no longer wanted; those that are replaced only once the new ones
   * have their keepers. New ones wait for the next order.
   */
  public synchronized void configure(List<String> addresses) {
    if (addresses.equals(configured)) {
      return;
    }
    var next = new ArrayList<>(pipes);
    for (var address : addresses) {
      if (pipes.stream().noneMatch(it -> it.address().equals(address))) {
        var pipe = new KeeperPipe(directory, address);
        next.add(pipe);
        watchers.put(
            pipe, RepeatedCheck.loop("watch " + subject(pipe), problems, () -> watch(pipe)));
      }
    }
    var isReplacement = !configured.containsAll(addresses);
    configured = addresses;
    pipes = List.copyOf(next);
    dropUnwanted(isReplacement);
  }

  private synchronized void dropUnwanted(boolean awaitsKeepers) {
    var wanted = configured;
    var unwanted = pipes.stream().filter(it -> !wanted.contains(it.address())).toList();
    for (var pipe : unwanted) {
      var standsIn =
          awaitsKeepers
              && pipe.probe().isEmpty()
              && pipes.stream().anyMatch(it -> !unwanted.contains(it) && it.probe().isPresent());
      if (!standsIn) {
        pipes = pipes.stream().filter(it -> !it.equals(pipe)).toList();
        pipe.tell("drop", HostClock.now());
        pipe.close();
        Objects.requireNonNull(watchers.remove(pipe)).interrupt();
        problems.report(subject(pipe), Optional.empty());
      }
    }
  }

  public void perform(NodeEffect.OnAddress order) {
    switch (order) {
      case NodeEffect.HoldAddress(var until) -> {
        heldUntil = until;
        // Without a common clock, an earlier "keep" must still end.
        tell(
            clock.getNow(null) instanceof GuardianClock.Related related
                ? "deadline " + related.toGuardianTime(until.toMillis())
                : "drop");
      }
      case NodeEffect.KeepAddress() -> {
        heldUntil = HostClock.now();
        tell("keep");
      }
      case NodeEffect.DropAddress() -> tell("drop");
      case NodeEffect.AwaitAddressGone(var since) ->
          BackgroundTask.start("virtual-ip-gone", () -> awaitGone(since));
    }
  }

  /** Says whether this member serves as the primary, and so should have the addresses. */
  public void expect(boolean isPrimary) {
    this.isPrimary = isPrimary;
  }

  public boolean hasAny() {
    return !pipes.isEmpty();
  }

  /** Why this member cannot hold one of its addresses. */
  public Optional<String> failure() {
    return pipes.stream().flatMap(it -> problems.about(subject(it)).stream()).findFirst();
  }

  private static String subject(KeeperPipe pipe) {
    return "virtual_ip " + pipe.address();
  }

  private synchronized void tell(String line) {
    var now = HostClock.now();
    pipes.forEach(it -> it.tell(line, now));
  }

  /** A keeper that has not read the "drop" yet may be about to add its address. */
  private void awaitGone(Duration since) {
    while (pipes.stream().anyMatch(it -> it.hasBacklog() || mayBePresent(it.address()))) {
      if (HostClock.now().minus(since).compareTo(GONE_TIMEOUT) > 0) {
        return;
      }
      LockSupport.parkNanos(GONE_POLL.toNanos());
    }
    inbox.send(now -> new NodeInput.AddressGone(now, since));
  }

  private static boolean mayBePresent(String address) {
    try {
      return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null;
    } catch (SocketException e) {
      return true;
    }
  }

  private void watch(KeeperPipe pipe) {
    clock.complete(GuardianClock.measure());
    var failed = 0;
    var reported = Optional.<String>empty();
    while (!Thread.currentThread().isInterrupted()) {
      dropUnwanted(true);
      var problem = check(pipe);
      failed = problem.isPresent() ? Math.min(failed + 1, FAILED_CHECKS) : 0;
      var lasting = failed == FAILED_CHECKS ? problem : Optional.<String>empty();
      if (!lasting.equals(reported)) {
        reported = lasting;
        report(pipe, lasting);
        lasting.ifPresent(LOG::warn);
        inbox.send(NodeInput.Changed::new);
      }
      LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
    }
  }

  private synchronized void report(KeeperPipe pipe, Optional<String> problem) {
    if (pipes.contains(pipe)) {
      problems.report(ConditionCode.VIRTUAL_IP_FAILING, subject(pipe), problem);
    }
  }

  private Optional<String> check(KeeperPipe pipe) {
    var address = pipe.address();
    var isDeaf = pipe.hasBacklog();
    var absence = pipe.probe();
    Optional<String> reason;
    if (absence.isPresent()) {
      reason = absence.map(it -> "its keeper is not reachable. " + it);
    } else if (isDeaf) {
      reason =
          Optional.of(
              "its keeper does not respond. Run: systemctl restart matriarch-address@" + address);
    } else if (!isPrimary || mayBePresent(address)) {
      reason = Optional.empty();
    } else if (HostClock.now().minus(heldUntil).compareTo(CHECK_INTERVAL) > 0) {
      reason =
          Optional.of(
              "no majority grants the address lease. Check that all members are reachable and"
                  + " run this version.");
    } else {
      reason =
          clock
              .join()
              .obstacle()
              .or(() ->
                  Optional.of(
                      "its keeper has not added it. Run: journalctl -u matriarch-address@"
                          + address));
    }
    return reason.map(it -> "cannot hold the virtual IP address %s: %s".formatted(address, it));
  }

  /** The last order stands: a paused cluster keeps its addresses, and a deadline ends by itself. */
  @Override
  public synchronized void close() {
    watchers.values().forEach(BackgroundTask::interrupt);
    pipes.forEach(KeeperPipe::close);
  }
}
