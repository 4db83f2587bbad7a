package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/**
 * Why calls to etcd fail, for the log and for {@code explain}. Reads, leases and writes are tracked
 * separately, because an etcd that is full refuses only some of them. Touched by its actor only.
 */
public final class EtcdFailures {
  private static final Duration BETWEEN_CHANGES = Duration.ofSeconds(5);
  private static final Duration REPEAT = Duration.ofMinutes(1);

  private enum Kind {
    READ,
    LEASE,
    WRITE
  }

  private final Map<Kind, String> failing = new EnumMap<>(Kind.class);
  private Optional<String> logged = Optional.empty();
  private Optional<Duration> loggedAt = Optional.empty();

  /** Empty: the last call of each kind succeeded. */
  public Optional<String> current() {
    return failing.values().stream().findFirst();
  }

  /** Takes note of an input, and returns the line to log, if one is due. */
  public Optional<String> after(EtcdInput input) {
    note(input);
    var current = current();
    if (current.isEmpty()) {
      var recovery = logged.map(_ -> "etcd is available again");
      logged = current;
      return recovery;
    }
    var pause = current.equals(logged) ? REPEAT : BETWEEN_CHANGES;
    if (loggedAt.filter(it -> input.now().minus(it).compareTo(pause) < 0).isPresent()) {
      return Optional.empty();
    }
    logged = current;
    loggedAt = Optional.of(input.now());
    return current;
  }

  private void note(EtcdInput input) {
    switch (input) {
      case EtcdInput.CallFailed(_, var call, var reason) when call == EtcdCall.READ ->
          failing.put(Kind.READ, reason);
      case EtcdInput.CallFailed(_, var call, var reason) when call == EtcdCall.LEASE ->
          failing.put(Kind.LEASE, reason);
      case EtcdInput.Written(_, _, EtcdWrite.Outcome.Unknown unknown) ->
          failing.put(Kind.WRITE, unknown.reason());
      case EtcdInput.Written(_, _, EtcdWrite.Outcome.Full full) ->
          failing.put(Kind.WRITE, full.reason());
      case EtcdInput.KeysRead _ -> failing.remove(Kind.READ);
      case EtcdInput.Granted _, EtcdInput.Renewed _ -> failing.remove(Kind.LEASE);
      case EtcdInput.Written _ -> failing.remove(Kind.WRITE);
      default -> {}
    }
  }
}
