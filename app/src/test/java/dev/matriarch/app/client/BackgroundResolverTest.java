package dev.matriarch.app.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolver.LookupPolicy;
import java.net.spi.InetAddressResolverProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BackgroundResolverTest {
  private final NameServer server = new NameServer();
  private final BackgroundResolver resolver =
      new BackgroundResolver(server, Optional::empty, Optional::empty);

  private static final class NameServer implements InetAddressResolver {
    private final AtomicInteger queries = new AtomicInteger();
    private volatile CompletableFuture<Optional<String>> answer = new CompletableFuture<>();

    @Override
    public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
        throws UnknownHostException {
      queries.incrementAndGet();
      return Stream.of(InetAddress.ofLiteral(answer.join().orElseThrow(UnknownHostException::new)));
    }

    @Override
    public String lookupByAddress(byte[] address) throws UnknownHostException {
      throw new UnknownHostException();
    }
  }

  private String address() throws UnknownHostException {
    return address(resolver);
  }

  private static String address(BackgroundResolver resolver) throws UnknownHostException {
    var policy = LookupPolicy.of(LookupPolicy.IPV4);
    return resolver.lookupByName("pg1", policy).findFirst().orElseThrow().getHostAddress();
  }

  @Test
  void thePreviousAddressIsUsedUntilTheNameServerAnswers() throws UnknownHostException {
    server.answer.complete(Optional.of("192.0.2.1"));
    assertThat(address()).isEqualTo("192.0.2.1");

    server.answer = new CompletableFuture<>();
    assertThat(Stream.of(address(), address(), address())).containsOnly("192.0.2.1");
    assertThat(server.queries).hasValueLessThanOrEqualTo(2);

    server.answer.complete(Optional.of("192.0.2.2"));
    while (!address().equals("192.0.2.2")) {
      Thread.onSpinWait();
    }
  }

  @Test
  void aNameMayAppearLate() throws UnknownHostException {
    server.answer.complete(Optional.empty());
    assertThatThrownBy(this::address).isInstanceOf(UnknownHostException.class);

    server.answer = CompletableFuture.completedFuture(Optional.of("192.0.2.1"));
    assertThat(address()).isEqualTo("192.0.2.1");
  }

  @Test
  void aCommandTakesTheAgentsAddressesOnlyWhileTheNameServerIsSilent(@TempDir Path agentDir)
      throws IOException {
    var file = Optional.of(new AddressFile(agentDir));
    server.answer.complete(Optional.of("192.0.2.1"));
    address(new BackgroundResolver(server, () -> file, Optional::empty));
    while (file.get().read("pg1").isEmpty()) {
      Thread.onSpinWait();
    }
    Supplier<BackgroundResolver> command =
        () -> new BackgroundResolver(server, Optional::empty, () -> file);

    server.answer = new CompletableFuture<>();
    assertThat(address(command.get())).isEqualTo("192.0.2.1");

    server.answer.complete(Optional.empty());
    assertThatThrownBy(() -> address(command.get())).isInstanceOf(UnknownHostException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "null", "{\"pg1\": [\"pg2\"]}", "{\"pg2\": [\"192.0.2.1\"]}"})
  void aDamagedFileGivesNoAddress(String text, @TempDir Path agentDir) throws IOException {
    Files.writeString(agentDir.resolve("addresses.json"), text);

    assertThat(new AddressFile(agentDir).read("pg1")).isEmpty();
  }

  @Test
  void javaUsesIt() throws UnknownHostException {
    assertThat(ServiceLoader.load(InetAddressResolverProvider.class).findFirst())
        .containsInstanceOf(BackgroundResolver.Provider.class);
    assertThat(InetAddress.getAllByName("localhost")).allMatch(InetAddress::isLoopbackAddress);
  }
}
