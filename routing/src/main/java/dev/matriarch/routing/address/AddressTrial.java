package dev.matriarch.routing.address;

import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Asks the kernel whether this host could hold a virtual IP address. It blocks, and needs no
 * privilege.
 */
public record AddressTrial(String address) {
  /**
   * The kernel takes eight seconds to give up on a neighbor that it has known, and three on others.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(9);

  private static final Duration LOOK_EVERY = Duration.ofMillis(200);
  private static final int DISCARD_PORT = 9;

  /**
   * Why the address is unusable.
   *
   * @param probes whether to look for another host with it. Only the leader may, because it could
   *     be that host
   */
  public Optional<String> refusal(boolean probes) throws IOException {
    var assigned = ip("address", "to");
    var problem = problem(ip("route", "match"), ip("route", "via"), assigned);
    if (problem.isEmpty() && probes && assigned.isEmpty()) {
      problem = owner().map("is in use by the host with the MAC address "::concat);
    }
    return problem.map(it ->
        "virtual_ip: %s %s. Choose an unused address in the members' subnet."
            .formatted(address, it));
  }

  /** Judges what {@code ip} shows: the routes to the address, those through it, and the address. */
  public static Optional<String> problem(String routesTo, String routesThrough, String assigned) {
    if (!routesThrough.isEmpty()) {
      return Optional.of("is a gateway");
    }
    if (!assigned.isEmpty() && !assigned.contains("preferred_lft 0sec")) {
      return Optional.of("belongs to this host");
    }
    return routesTo.lines().anyMatch(it -> it.matches("\\S+/\\d+ dev .*"))
        ? Optional.empty()
        : Optional.of("is in no subnet of this host");
  }

  /** Any packet makes the kernel resolve the address, and a firewall does not hide the answer. */
  private Optional<String> owner() throws IOException {
    try (var socket = new DatagramSocket()) {
      socket.send(new DatagramPacket(new byte[0], 0, InetAddress.ofLiteral(address), DISCARD_PORT));
    }
    var deadline = HostClock.now().plus(TIMEOUT);
    String neighbor;
    do {
      LockSupport.parkNanos(LOOK_EVERY.toNanos());
      neighbor = ip("neighbor", "to");
    } while (neighbor.matches("(?s).*(INCOMPLETE|DELAY|PROBE).*")
        && HostClock.now().compareTo(deadline) < 0);
    return neighbor
        .lines()
        .filter(it -> it.contains("REACHABLE"))
        .findFirst()
        .map(it -> it.replaceFirst(".* lladdr (\\S+).*", "$1"));
  }

  private String ip(String object, String selector) throws IOException {
    var argv =
        List.of(
            "sh",
            "-c",
            "PATH=$PATH:/usr/sbin:/sbin; exec ip -o \"$@\"",
            "sh",
            address.contains(":") ? "-6" : "-4",
            object,
            "show",
            selector,
            address);
    return switch (PgCommand.of(Optional.empty(), argv).runToSuccess(TIMEOUT)) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) -> throw new IOException(reason);
    };
  }
}
