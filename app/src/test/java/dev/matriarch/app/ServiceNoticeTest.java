package dev.matriarch.app;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.os.PosixCalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServiceNoticeTest {
  private static final int AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int CLOCK_MONOTONIC = 1;
  private static final int MSG_DONTWAIT = 0x40;
  private static final int LONGEST = 100;

  @TempDir private Path folder = Path.of("");

  @Test
  void whoListensAtAPathGetsTheText() throws Throwable {
    assertThat(heardAt(folder.resolve("notify").toString())).isEqualTo("READY=1");
  }

  @Test
  void whoListensAtAnAbstractNameGetsTheText() throws Throwable {
    assertThat(heardAt("@matriarch" + folder)).isEqualTo("READY=1");
  }

  @Test
  void aReloadBeginsByTheClockOfSystemd() throws Throwable {
    assertThat(ServiceNotice.reloading()).matches("RELOADING=1\nMONOTONIC_USEC=\\d+");
    try (var arena = Arena.ofConfined()) {
      var now = arena.allocate(2 * JAVA_LONG.byteSize(), JAVA_LONG.byteAlignment());
      var clock = FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS);
      assertThat(
              (int)
                  PosixCalls.function("clock_gettime", clock)
                      .invoke(arena.allocate(64), CLOCK_MONOTONIC, now))
          .isZero();
      assertThat(Long.parseLong(ServiceNotice.reloading().replaceAll("(?s).*=", "")) / 1_000_000)
          .isBetween(now.get(JAVA_LONG, 0), now.get(JAVA_LONG, 0) + 5);
    }
  }

  @Test
  void aSocketWithoutAListenerIsTold() {
    var nobody = folder.resolve("nobody").toString();

    assertThatThrownBy(() -> ServiceNotice.send(nobody, ServiceNotice.READY))
        .isInstanceOf(IOException.class)
        .hasMessage(nobody + ": errno 2");
    assertThatThrownBy(() -> ServiceNotice.send("vsock:2:1", ServiceNotice.READY))
        .isInstanceOf(IOException.class)
        .hasMessage("\"vsock:2:1\" is not a valid socket address");
  }

  /** Receives with native calls, because Java has no Unix datagram sockets. */
  private static String heardAt(String address) throws Throwable {
    var socket = FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
    var bind = FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
    var recv = FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
    var close = FunctionDescriptor.of(JAVA_INT, JAVA_INT);
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(64);
      var name = ServiceNotice.address(address, arena);
      var fd = (int) PosixCalls.function("socket", socket).invoke(state, AF_UNIX, SOCK_DGRAM, 0);
      try {
        var size = (int) name.byteSize();
        assertThat((int) PosixCalls.function("bind", bind).invoke(state, fd, name, size)).isZero();
        ServiceNotice.send(address, ServiceNotice.READY);
        var text = arena.allocate(LONGEST);
        var length =
            (long)
                PosixCalls.function("recv", recv)
                    .invoke(state, fd, text, (long) LONGEST, MSG_DONTWAIT);
        return new String(text.asSlice(0, length).toArray(JAVA_BYTE), StandardCharsets.UTF_8);
      } finally {
        assertThat((int) PosixCalls.function("close", close).invoke(state, fd)).isZero();
      }
    }
  }
}
