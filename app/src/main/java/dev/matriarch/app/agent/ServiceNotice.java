package dev.matriarch.app.agent;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.matriarch.postgres.os.NativeFunction;
import dev.matriarch.postgres.os.PosixCalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements sd_notify(3) with native calls. Java has no Unix datagram sockets, and a helper
 * program cannot be used because systemd accepts notifications only from the main process.
 */
final class ServiceNotice {
  /** Startup is complete; {@code systemctl start} waits for this. */
  static final String READY = "READY=1";

  /**
   * Announces a reload, which ends with {@link #READY}. The timestamp is CLOCK_MONOTONIC, as
   * systemd requires.
   */
  static String reloading() {
    return "RELOADING=1\nMONOTONIC_USEC=" + System.nanoTime() / 1000;
  }

  private static final Logger LOG = LoggerFactory.getLogger(ServiceNotice.class);
  private static final String NOTIFY_SOCKET = System.getProperty("matriarch.notify", "");
  private static final short AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_CLOEXEC = 0x80000;
  private static final int MSG_NOSIGNAL = 0x4000;
  private static final int PATH_MAX = 108;

  private static final NativeFunction SOCKET = NativeFunction.named("socket");
  private static final NativeFunction SENDTO = NativeFunction.named("sendto");

  private ServiceNotice() {}

  /** Sends a notice if systemd has started the agent, and logs a failure. */
  static void notifySystemd(String notice) {
    if (NOTIFY_SOCKET.isEmpty()) {
      return;
    }
    try {
      send(NOTIFY_SOCKET, notice);
    } catch (IOException e) {
      LOG.warn(
          "could not notify systemd of the agent's state, so systemd keeps waiting: {}",
          e.getMessage());
    }
  }

  /**
   * Has systemd kill the agent unless it calls again within the limit; zero turns that off. The
   * unit has no {@code WatchdogSec}, which would also apply to an older agent that sends nothing.
   */
  static synchronized void watchdog(Duration limit) {
    if (!NOTIFY_SOCKET.isEmpty()) {
      try {
        send(NOTIFY_SOCKET, watchdogNotice(limit));
      } catch (IOException e) {
        LOG.debug("could not notify systemd's watchdog: {}", e.getMessage());
      }
    }
  }

  /** systemd 239 leaves the running timer alone if it is sent zero or infinity. */
  static String watchdogNotice(Duration limit) {
    var sent = limit.isZero() ? ChronoUnit.DECADES.getDuration() : limit;
    return "WATCHDOG_USEC=" + sent.toMillis() * 1000 + "\nWATCHDOG=1";
  }

  /** Keeps the watchdog off meanwhile: the next agent may start slowly, or be an older one. */
  static synchronized void withoutWatchdog(Runnable replaceAgent) {
    watchdog(Duration.ZERO);
    replaceAgent.run();
  }

  /**
   * Sends one datagram.
   *
   * @param socket the value of {@code NOTIFY_SOCKET}: a path, or an abstract name after an @
   * @throws IOException if it was not delivered
   */
  static void send(String socket, String text) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var to = address(socket, arena);
      var toSize = (int) to.byteSize();
      var message = arena.allocateFrom(text, StandardCharsets.UTF_8);
      var size = message.byteSize() - 1;
      var type = SOCK_DGRAM | SOCK_CLOEXEC;
      var fd = SOCKET.call(AF_UNIX, type, 0);
      check(fd, socket);
      try {
        check(SENDTO.call(fd, message.address(), size, MSG_NOSIGNAL, to.address(), toSize), socket);
      } finally {
        PosixCalls.close(fd);
      }
    }
  }

  private static void check(long result, String socket) throws IOException {
    if (result < 0) {
      throw new IOException("%s: errno %d".formatted(socket, -result));
    }
  }

  /** Builds a struct sockaddr_un that ends with the name, without padding. */
  static MemorySegment address(String socket, Arena arena) throws IOException {
    var name = socket.getBytes(StandardCharsets.UTF_8);
    if (name.length < 2 || name.length >= PATH_MAX || (name[0] != '/' && name[0] != '@')) {
      throw new IOException("\"%s\" is not a valid socket address".formatted(socket));
    }
    if (name[0] == '@') {
      name[0] = 0;
    }
    var address = arena.allocate(JAVA_SHORT.byteSize() + name.length, JAVA_SHORT.byteAlignment());
    address.set(JAVA_SHORT, 0, AF_UNIX);
    MemorySegment.copy(name, 0, address, JAVA_BYTE, JAVA_SHORT.byteSize(), name.length);
    return address;
  }
}
