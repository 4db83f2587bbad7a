package dev.matriarch.postgres;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;

/**
 * Ports of 127.0.0.1 for servers that are started and started again. They are below the range that
 * the kernel gives to clients, one of whom could have a port of it while the server is down.
 */
public final class TestPorts {
  private static final int FIRST = 15_000;
  private static final int LAST = 31_000;
  private static final int SHARES = 16;

  /** Held as long as this process lives: another one that asks at the same time has other ports. */
  private static final ServerSocket SHARE = share();

  private static final Random RANDOM = new Random();
  private static final Set<Integer> GIVEN = new HashSet<>();

  private TestPorts() {}

  /** One that nobody listens on, and that was not given before. */
  public static synchronized int next() {
    while (true) {
      var port = SHARE.getLocalPort() + RANDOM.nextInt(1, (LAST - FIRST) / SHARES) * SHARES;
      if (isFree(port) && GIVEN.add(port)) {
        return port;
      }
    }
  }

  private static ServerSocket share() {
    for (var port = FIRST; port < FIRST + SHARES; port++) {
      try {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
      } catch (IOException taken) {
        // The next one is.
      }
    }
    throw new IllegalStateException("%d processes run tests already".formatted(SHARES));
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException taken) {
      return false;
    }
  }
}
