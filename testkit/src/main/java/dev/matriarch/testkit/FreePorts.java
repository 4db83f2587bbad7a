package dev.matriarch.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;

/** Allocates loopback ports below the kernel's ephemeral range. */
public final class FreePorts {
  private static final int FIRST = 15_000;
  private static final int LAST = 31_000;
  private static final int SHARES = 16;

  /**
   * Reserves a share of the ports while this process runs, so that concurrent test JVMs do not
   * collide.
   */
  private static final ServerSocket SHARE = share();

  private static final Random RANDOM = new Random();
  private static final Set<Integer> GIVEN = new HashSet<>();

  private FreePorts() {}

  /** A free port that has not been returned before. */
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
        // Another process has this share; try the next.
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
