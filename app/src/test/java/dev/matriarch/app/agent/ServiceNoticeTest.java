package dev.matriarch.app.agent;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.os.NativeFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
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
  void aNoticeReachesASocketWithAPath() throws Throwable {
    assertThat(heardAt(folder.resolve("notify").toString())).isEqualTo("READY=1");
  }

  @Test
  void aNoticeReachesASocketWithAnAbstractName() throws Throwable {
    assertThat(heardAt("@matriarch" + folder)).isEqualTo("READY=1");
  }

  @Test
  void aReloadBeginsByTheClockOfSystemd() throws Throwable {
    assertThat(ServiceNotice.reloading()).matches("RELOADING=1\nMONOTONIC_USEC=\\d+");
    try (var arena = Arena.ofConfined()) {
      var now = arena.allocate(2 * JAVA_LONG.byteSize(), JAVA_LONG.byteAlignment());
      assertThat(NativeFunction.named("clock_gettime").call(CLOCK_MONOTONIC, now.address()))
          .isZero();
      assertThat(Long.parseLong(ServiceNotice.reloading().replaceAll("(?s).*=", "")) / 1_000_000)
          .isBetween(now.get(JAVA_LONG, 0), now.get(JAVA_LONG, 0) + 5);
    }
  }

  @Test
  void theWatchdogIsTurnedOffWithALongLimitBecauseOldVersionsIgnoreZero() {
    assertThat(ServiceNotice.watchdogNotice(Duration.ofSeconds(30)))
        .isEqualTo("WATCHDOG_USEC=30000000\nWATCHDOG=1");
    assertThat(ServiceNotice.watchdogNotice(Duration.ZERO))
        .matches("WATCHDOG_USEC=[1-9]\\d{14}\nWATCHDOG=1");
  }

  @Test
  void aMissingOrInvalidSocketIsAnError() {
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
    try (var arena = Arena.ofConfined()) {
      var name = ServiceNotice.address(address, arena);
      var fd = NativeFunction.named("socket").call(AF_UNIX, SOCK_DGRAM, 0);
      try {
        var size = (int) name.byteSize();
        assertThat(NativeFunction.named("bind").call(fd, name.address(), size)).isZero();
        ServiceNotice.send(address, ServiceNotice.READY);
        var text = arena.allocate(LONGEST);
        var length = NativeFunction.named("recv").call(fd, text.address(), LONGEST, MSG_DONTWAIT);
        return new String(text.asSlice(0, length).toArray(JAVA_BYTE), StandardCharsets.UTF_8);
      } finally {
        assertThat(NativeFunction.named("close").call(fd)).isZero();
      }
    }
  }
}
