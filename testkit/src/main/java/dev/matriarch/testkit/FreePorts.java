package dev.matriarch.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Random;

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

  private static final int PER_SHARE = (LAST - FIRST) / SHARES - 1;

  private static int last = new Random().nextInt(PER_SHARE);

  private FreePorts() {}

  /** A free port. It is returned again only after all others of this process's share. */
  public static synchronized int next() {
    for (var tried = 0; tried < PER_SHARE; tried++) {
      last = last % PER_SHARE + 1;
      var port = SHARE.getLocalPort() + last * SHARES;
      if (isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("all %d ports of this process are in use".formatted(PER_SHARE));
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
