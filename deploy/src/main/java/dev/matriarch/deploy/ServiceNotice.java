package dev.matriarch.deploy;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;

/**
 * What the agent tells systemd, which started it: sd_notify(3). Java has no datagrams to a path,
 * and systemd listens to the agent's own process alone, so that no other program can send them for
 * it.
 */
final class ServiceNotice {
  /** The agent works; {@code systemctl start} waits for that. */
  static final String READY = "READY=1";

  /**
   * Begins a reload, which ends with {@link #READY}; by the clock that systemd compares it with.
   */
  static String reloading() {
    return "RELOADING=1\nMONOTONIC_USEC=" + System.nanoTime() / 1000;
  }

  private static final short AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_CLOEXEC = 0x80000;
  private static final int MSG_NOSIGNAL = 0x4000;
  private static final int PATH_MAX = 108;

  private static final MethodHandle SOCKET =
      function("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
  private static final MethodHandle SENDTO =
      function(
          "sendto",
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT));
  private static final MethodHandle CLOSE =
      function("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private ServiceNotice() {}

  /**
   * Sends it.
   *
   * @param socket the value of {@code NOTIFY_SOCKET}: a path, or an abstract name behind an @
   * @throws IOException when nobody got it
   */
  static void send(String socket, String text) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var address = address(socket, arena);
      var message = arena.allocateFrom(text, StandardCharsets.UTF_8);
      var state = arena.allocate(Linker.Option.captureStateLayout());
      var fd = (int) SOCKET.invokeExact(state, (int) AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
      check(fd, state, socket);
      try {
        var sent =
            (long)
                SENDTO.invokeExact(
                    state,
                    fd,
                    message,
                    message.byteSize() - 1,
                    MSG_NOSIGNAL,
                    address,
                    (int) address.byteSize());
        check(sent, state, socket);
      } finally {
        var _ = (int) CLOSE.invokeExact(state, fd);
      }
    } catch (IOException | RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("a native call failed", e);
    }
  }

  /** struct sockaddr_un, as long as the name is. */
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

  @SuppressWarnings("restricted")
  static MethodHandle function(String name, FunctionDescriptor descriptor) {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name),
        descriptor,
        Linker.Option.captureCallState("errno"));
  }

  private static void check(long result, MemorySegment state, String socket) throws IOException {
    if (result < 0) {
      var errno =
          Linker.Option.captureStateLayout()
              .varHandle(MemoryLayout.PathElement.groupElement("errno"));
      throw new IOException("%s: errno %d".formatted(socket, (int) errno.get(state, 0L)));
    }
  }
}
