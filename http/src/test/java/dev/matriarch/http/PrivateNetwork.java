package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A network namespace with the addresses of the shipped examples, which can be silenced. One thread
 * enters it and creates all its sockets and processes. Needs root.
 */
final class PrivateNetwork implements AutoCloseable {
  private static final int CLONE_NEWNET = 0x40000000;

  private final ExecutorService inside = Executors.newSingleThreadExecutor();

  PrivateNetwork() throws Exception {
    assertThat(call(PrivateNetwork::unshare)).as("the result of unshare").isZero();
    run("ip", "link", "set", "lo", "up");
    // Connections come from 10.0.0.100, so that silencing a member affects only its own.
    run("ip", "route", "add", "local", "10.0.0.100", "dev", "lo");
    run("ip", "route", "add", "local", "10.0.0.0/24", "dev", "lo", "src", "10.0.0.100");
    run(
        "nft",
        """
        table ip faults {
          set silent { type ipv4_addr; flags timeout; }
          chain input { type filter hook input priority 0; ip saddr @silent drop; ip daddr @silent drop; }
        }
        """);
  }

  @SuppressWarnings("restricted") // The tests are started with native access.
  private static int unshare() {
    var linker = Linker.nativeLinker();
    var unshare =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("unshare"),
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    try {
      return (int) unshare.invokeExact(CLONE_NEWNET);
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }

  /** Drops the packets of these hosts. The kernel ends the outage, so load does not prolong it. */
  void silence(Duration time, String... hosts) throws Exception {
    var timeout = " timeout %dms".formatted(time.toMillis());
    var elements = String.join(timeout + ", ", hosts) + timeout;
    run("nft", "add element ip faults silent { %s }".formatted(elements));
  }

  ServerSocket listen(String host, int port) throws Exception {
    return call(() -> new ServerSocket(port, 1000, InetAddress.getByName(host)));
  }

  Socket connect(int port) throws Exception {
    return call(() -> new Socket(InetAddress.getLoopbackAddress(), port));
  }

  Process start(ProcessBuilder command) throws Exception {
    return call(command::start);
  }

  /** Returns the output. */
  String run(String... command) throws Exception {
    var process = start(new ProcessBuilder(command).redirectErrorStream(true));
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private <T> T call(Callable<T> work) throws Exception {
    return inside.submit(work).get();
  }

  @Override
  public void close() {
    inside.close();
  }
}
