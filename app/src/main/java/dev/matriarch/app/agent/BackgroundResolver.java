package dev.matriarch.app.agent;

import dev.matriarch.postgres.os.BackgroundTask;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Answers with a name's previous addresses while the name server is slow. The launcher has Java
 * cache addresses for only a second, so a failover would otherwise wait for DNS.
 */
public final class BackgroundResolver implements InetAddressResolver {
  private static final Duration TIMEOUT = Duration.ofMillis(50);

  private final InetAddressResolver system;
  private final Map<String, List<InetAddress>> known = new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<List<InetAddress>>> lookups =
      new ConcurrentHashMap<>();

  /** Registered in {@code META-INF/services}. */
  public static final class Provider extends InetAddressResolverProvider {
    @Override
    public InetAddressResolver get(Configuration configuration) {
      return new BackgroundResolver(configuration.builtinResolver());
    }

    @Override
    public String name() {
      return "matriarch";
    }
  }

  BackgroundResolver(InetAddressResolver system) {
    this.system = system;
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
    var previous = known.get(host);
    var answer =
        previous == null
            ? lookup
            : lookup.copy().completeOnTimeout(previous, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    try {
      return answer.join().stream();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UnknownHostException unknown) {
        throw unknown;
      }
      throw e;
    }
  }

  private List<InetAddress> resolve(String host, LookupPolicy policy) {
    try {
      var addresses = system.lookupByName(host, policy).toList();
      known.put(host, addresses);
      return addresses;
    } catch (UnknownHostException e) {
      throw new CompletionException(e);
    }
  }

  @Override
  public String lookupByAddress(byte[] address) throws UnknownHostException {
    return system.lookupByAddress(address);
  }
}
