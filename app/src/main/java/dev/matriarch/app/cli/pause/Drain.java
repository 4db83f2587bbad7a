package dev.matriarch.app.cli.pause;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.time.Duration;
import java.util.Optional;

/** Follows the clients that remain on the PgBouncer of a member in maintenance mode. */
final class Drain {
  /** HAProxy needs a second to notice the maintenance, and the count can be two seconds old. */
  private static final Duration SETTLED_AFTER = Duration.ofSeconds(3);

  private Optional<Duration> emptySince = Optional.empty();

  /** Of all processes; empty unless each has been counted. */
  static Optional<Integer> clients(Member member) {
    var processes = member.pgbouncerProcesses();
    if (processes.isEmpty() || processes.stream().anyMatch(it -> it.clients().isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(processes.stream().mapToInt(it -> it.clients().orElseThrow()).sum());
  }

  /** Whether its agent will have counted the clients in a moment. */
  static boolean isBeingCounted(Member member) {
    return clients(member).isEmpty()
        && !member.pgbouncerProcesses().isEmpty()
        && member.pgbouncer().filter(it -> !it.contains("unavailable")).isPresent();
  }

  static String text(String member, int clients) {
    return "PgBouncer on %s has %s"
        .formatted(
            member,
            switch (clients) {
              case 0 -> "no clients";
              case 1 -> "1 client";
              default -> clients + " clients";
            });
  }

  /** Why the member is not drained at this time of a monotonic clock. */
  Optional<String> obstacle(Member member, Duration now) {
    var clients = clients(member);
    var since = emptySince.orElse(now);
    emptySince = clients.equals(Optional.of(0)) ? Optional.of(since) : Optional.empty();
    if (member.isUnreachable()) {
      return Optional.of(member.name() + " is unreachable, so its clients cannot be counted");
    }
    if (member.pgbouncer().isEmpty()) {
      return Optional.empty();
    }
    if (member.pgbouncerProcesses().isEmpty()) {
      throw new CliFailure(
          "could not count the clients of PgBouncer on %s: it does not answer. Run SHOW CLIENTS on its console. The member stays in maintenance mode."
              .formatted(member.name()));
    }
    if (clients.isEmpty()) {
      return Optional.of("PgBouncer on %s does not answer".formatted(member.name()));
    }
    return clients.get() == 0 && now.minus(since).compareTo(SETTLED_AFTER) >= 0
        ? Optional.empty()
        : Optional.of(text(member.name(), clients.get()));
  }
}
