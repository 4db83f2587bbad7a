package dev.matriarch.app.client;

import dev.matriarch.postgres.os.BackgroundTask;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Answers with a name's previous addresses while the name server is slow. The launcher has Java
 * cache addresses for only a second, so a failover would otherwise wait for DNS.
 *
 * <p>A command has no previous addresses, and takes them from the agent on its host. An agent never
 * does, because old addresses would reach its access rules.
 */
public final class BackgroundResolver implements InetAddressResolver {
  private static final Duration TIMEOUT = Duration.ofMillis(50);

  /** The agent may have been stopped long ago, so the name server gets a fair chance. */
  private static final Duration FILE_AFTER = Duration.ofSeconds(1);

  /** Java creates the resolver, so the program can only tell it through static fields. */
  private static volatile Optional<AddressFile> savedTo = Optional.empty();

  private static volatile Optional<AddressFile> takenFrom = Optional.empty();

  private final InetAddressResolver system;
  private final Supplier<Optional<AddressFile>> target;
  private final Supplier<Optional<AddressFile>> source;

  private final AtomicBoolean isSaving = new AtomicBoolean();
  private volatile Map<String, Set<InetAddress>> saved = Map.of();
  private final Map<String, List<InetAddress>> known = new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<List<InetAddress>>> lookups =
      new ConcurrentHashMap<>();

  /** Registered in {@code META-INF/services}. */
  public static final class Provider extends InetAddressResolverProvider {
    @Override
    public InetAddressResolver get(Configuration configuration) {
      return new BackgroundResolver(
          configuration.builtinResolver(), () -> savedTo, () -> takenFrom);
    }

    @Override
    public String name() {
      return "matriarch";
    }
  }

  BackgroundResolver(
      InetAddressResolver system,
      Supplier<Optional<AddressFile>> target,
      Supplier<Optional<AddressFile>> source) {
    this.system = system;
    this.target = target;
    this.source = source;
  }

  /** For an agent. */
  public static void saveTo(AddressFile file) {
    savedTo = Optional.of(file);
  }

  /** For a command. */
  static void fallBackOn(AddressFile file) {
    takenFrom = Optional.of(file);
  }

  @Override
  public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
      throws UnknownHostException {
    var lookup =
        lookups.compute(
            host,
            (_, last) ->
                last == null || last.isDone()
                    ? CompletableFuture.supplyAsync(
                        () -> resolve(host, policy), BackgroundTask.executor("dns"))
                    : last);
    try {
      if (!known.containsKey(host)
          && source.get().isPresent()
          && within(FILE_AFTER, lookup).isEmpty()) {
        source.get().flatMap(it -> it.read(host)).ifPresent(it -> known.putIfAbsent(host, it));
      }
      var previous = known.get(host);
      return (previous == null ? lookup.join() : within(TIMEOUT, lookup).orElse(previous)).stream();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UnknownHostException unknown) {
        throw unknown;
      }
      throw e;
    }
  }

  private static <T> Optional<T> within(Duration timeout, CompletableFuture<T> lookup) {
    return lookup
        .thenApply(Optional::of)
        .completeOnTimeout(Optional.empty(), timeout.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  private List<InetAddress> resolve(String host, LookupPolicy policy) {
    try {
      var addresses = system.lookupByName(host, policy).toList();
      known.put(host, addresses);
      // A hung disk must not delay the answer, nor collect a thread for each lookup.
      if (target.get().isPresent() && isSaving.compareAndSet(false, true)) {
        BackgroundTask.executor("dns").execute(this::save);
      }
      return addresses;
    } catch (UnknownHostException e) {
      throw new CompletionException(e);
    }
  }

  private void save() {
    try {
      var current = new HashMap<String, Set<InetAddress>>();
      known.forEach((host, addresses) -> current.put(host, Set.copyOf(addresses)));
      if (!current.equals(saved)) {
        target.get().orElseThrow().write(known);
        saved = current;
      }
    } catch (IOException _) {
      // The next lookup tries again.
    } finally {
      isSaving.set(false);
    }
  }

  @Override
  public String lookupByAddress(byte[] address) throws UnknownHostException {
    return system.lookupByAddress(address);
  }
}
