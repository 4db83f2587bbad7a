package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.os.BackgroundTask;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives libpq the address of a host name, as {@code hostaddr}. The agent remembers addresses while
 * the name server fails, whereas libpq would wait for it, deaf to signals. The name stays in the
 * connection string, for the certificate and the password file.
 */
public final class HostAddress {
  public static final String KEYWORD = "hostaddr";

  /** A name that the agent knows is answered much sooner. */
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private static final Pattern LITERAL = Pattern.compile("[0-9.]+|.*:.*");

  private HostAddress() {}

  /** Empty for an IP address, and for a name with several, of which libpq tries each. */
  public static Optional<String> of(String host) {
    return Optional.of(host)
        .filter(LITERAL.asMatchPredicate().negate())
        .map(HostAddress::all)
        .filter(it -> it.size() == 1)
        .map(List::getFirst);
  }

  /** None if the host is unknown. */
  public static List<String> all(String host) {
    return CompletableFuture.supplyAsync(() -> lookUp(host), BackgroundTask.executor("dns"))
        .completeOnTimeout(List.of(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  private static List<String> lookUp(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host))
          .map(InetAddress::getHostAddress)
          .distinct()
          .toList();
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  /** The connection string with another address, or without one. */
  public static String replaced(String conninfo, String old, Optional<String> next) {
    return conninfo.replace(pair(old), next.map(HostAddress::pair).orElse(""));
  }

  private static String pair(String address) {
    return " " + Conninfo.pair(KEYWORD, address);
  }
}
