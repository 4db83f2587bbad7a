package dev.matriarch.postgres.os;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/**
 * The few calls of the C library that Java does not offer, on 64-bit Linux. Every call returns what
 * the C function returns, or the negative {@code errno}.
 */
public final class PosixCalls {
  public static final int EAGAIN = 11;
  public static final int EBUSY = 16;
  public static final int EPIPE = 32;

  /** Only checks whether a signal could be sent (kill(2)). */
  public static final int NO_SIGNAL = 0;

  public static final int SIGHUP = 1;
  public static final int SIGINT = 2;
  public static final int SIGQUIT = 3;
  public static final int SIGKILL = 9;
  public static final int SIGUSR1 = 10;
  public static final int SIGTERM = 15;
  public static final int SIGCONT = 18;
  public static final int SIGSTOP = 19;

  private static final int O_RDONLY = 0;
  private static final int O_WRONLY = 1;
  private static final int O_RDWR = 2;
  private static final int O_NONBLOCK = 0x800;
  private static final int O_CLOEXEC = 0x80000;
  private static final int CLOCK_BOOTTIME = 7;
  private static final int EINTR = 4;
  private static final short AF_INET = 2;
  private static final short AF_INET6 = 10;
  private static final int SOCKADDR_MAX = 128;
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_KEEPIDLE = 4;
  private static final int TCP_KEEPINTVL = 5;
  private static final int TCP_USER_TIMEOUT = 18;
  private static final int SOL_SOCKET = 1;
  private static final int SO_KEEPALIVE = 9;
  private static final long FIONREAD = 0x541B;
  private static final short POLLIN = 1;
  private static final int PRIO_PROCESS = 0;
  private static final int SCHED_RESET_ON_FORK = 0x40000000;
  private static final int MCL_CURRENT = 1;
  private static final int MCL_ONFAULT = 4;
  // The numbers of new system calls are the same on every architecture.
  private static final long SYS_PIDFD_OPEN = 434;

  private static final NativeFunction KILL = NativeFunction.named("kill");
  private static final NativeFunction CLOSE = NativeFunction.named("close");
  private static final NativeFunction OPEN = NativeFunction.named("open");
  private static final NativeFunction WRITE = NativeFunction.named("write");
  private static final NativeFunction IOCTL = NativeFunction.named("ioctl");
  private static final NativeFunction POLL = NativeFunction.named("poll");
  private static final NativeFunction CLOCK_GETTIME = NativeFunction.named("clock_gettime");
  private static final NativeFunction GETPEERNAME = NativeFunction.named("getpeername");
  private static final NativeFunction GETSOCKNAME = NativeFunction.named("getsockname");
  private static final NativeFunction SETSOCKOPT = NativeFunction.named("setsockopt");
  private static final NativeFunction GETEUID = NativeFunction.named("geteuid");
  private static final NativeFunction SETPRIORITY = NativeFunction.named("setpriority");
  private static final NativeFunction SCHED_SETSCHEDULER =
      NativeFunction.named("sched_setscheduler");
  private static final NativeFunction MLOCKALL = NativeFunction.named("mlockall");
  private static final NativeFunction SYSCALL = NativeFunction.named("syscall");

  private PosixCalls() {}

  /** Sends a signal; 0 only asks whether one could be sent. */
  public static int kill(int pid, int signal) {
    return KILL.call(pid, signal);
  }

  /** A descriptor that becomes readable when the process ends (Linux 5.3 and newer). */
  static int pidfdOpen(int pid) {
    return SYSCALL.call(SYS_PIDFD_OPEN, pid, 0);
  }

  /** Opens a pipe for writing without blocking; fails with ENXIO if it has no reader. */
  public static int openForWriting(String path) {
    return open(path, O_WRONLY);
  }

  /** Opens a device, or a pipe that stands in for one and may lack a reader; never waits. */
  public static int openForBoth(String path) {
    return open(path, O_RDWR);
  }

  public static int openForReading(String path) {
    return open(path, O_RDONLY);
  }

  private static int open(String path, int mode) {
    try (var arena = Arena.ofConfined()) {
      var name = arena.allocateFrom(path, StandardCharsets.UTF_8);
      var flags = mode | O_NONBLOCK | O_CLOEXEC;
      return OPEN.call(name.address(), flags);
    }
  }

  /** The number of unread bytes in a pipe. */
  public static int unread(int fd) {
    return ioctl(fd, FIONREAD, 0);
  }

  /**
   * An ioctl whose argument is a pointer to an int.
   *
   * @return the value of that int after the call
   */
  public static int ioctl(int fd, long request, int number) {
    try (var arena = Arena.ofConfined()) {
      var argument = arena.allocate(JAVA_INT);
      argument.set(JAVA_INT, 0, number);
      var result = IOCTL.call(fd, request, argument.address());
      return result < 0 ? result : argument.get(JAVA_INT, 0);
    }
  }

  public static long write(int fd, String text) {
    try (var arena = Arena.ofConfined()) {
      var bytes = arena.allocateFrom(text, StandardCharsets.UTF_8);
      var size = bytes.byteSize() - 1;
      return WRITE.call(fd, bytes.address(), size);
    }
  }

  public static int close(int fd) {
    return CLOSE.call(fd);
  }

  /** Waits until the descriptor is readable; blocks its platform thread, which costs no CPU. */
  static int awaitReadable(int fd) {
    try (var arena = Arena.ofConfined()) {
      // struct pollfd { int fd; short events; short revents; }
      var poll = arena.allocate(8, 4);
      poll.set(JAVA_INT, 0, fd);
      poll.set(JAVA_SHORT, 4, POLLIN);
      int result;
      do {
        result = POLL.call(poll.address(), 1L, -1);
      } while (result == -EINTR);
      return result;
    }
  }

  /** Nanoseconds since the host's boot, its suspended time included. */
  static long bootNanos() {
    try (var arena = Arena.ofConfined()) {
      var timespec = arena.allocate(16, 8);
      var result = CLOCK_GETTIME.call(CLOCK_BOOTTIME, timespec.address());
      if (result < 0) {
        throw new IllegalStateException(
            "the clock CLOCK_BOOTTIME is not available, errno " + -result + "; Linux is required");
      }
      return timespec.get(JAVA_LONG, 0) * 1_000_000_000L + timespec.get(JAVA_LONG, 8);
    }
  }

  /** The remote port of a TCP socket; negative for any other descriptor. */
  static int peerPort(int fd) {
    return port(GETPEERNAME, fd);
  }

  /** The local port of a TCP socket; negative for any other descriptor. */
  static int localPort(int fd) {
    return port(GETSOCKNAME, fd);
  }

  private static int port(NativeFunction name, int fd) {
    try (var arena = Arena.ofConfined()) {
      var address = arena.allocate(SOCKADDR_MAX, 4);
      var size = arena.allocate(JAVA_INT);
      size.set(JAVA_INT, 0, SOCKADDR_MAX);
      var result = name.call(fd, address.address(), size.address());
      var family = address.get(JAVA_SHORT, 0);
      if (result < 0 || (family != AF_INET && family != AF_INET6)) {
        return -1;
      }
      return Short.toUnsignedInt(Short.reverseBytes(address.get(JAVA_SHORT, 2)));
    }
  }

  /** Sets {@code TCP_USER_TIMEOUT}: how long sent data may remain unacknowledged. */
  static int limitUnacknowledged(int fd, int millis) {
    return setOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, millis);
  }

  /**
   * Enables TCP keepalives with this idle time and interval. By default nine unanswered probes
   * close the connection.
   */
  static int keepAlive(int fd, int seconds) {
    var idle = setOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, seconds);
    var interval = setOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, seconds);
    return Math.min(Math.min(idle, interval), setOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1));
  }

  private static int setOption(int fd, int level, int option, int number) {
    try (var arena = Arena.ofConfined()) {
      var value = arena.allocateFrom(JAVA_INT, number);
      var size = (int) JAVA_INT.byteSize();
      return SETSOCKOPT.call(fd, level, option, value.address(), size);
    }
  }

  public static int effectiveUser() {
    return GETEUID.call();
  }

  /** Sets the nice value of one thread; 0 is the calling one. */
  static int setNice(int thread, int nice) {
    return SETPRIORITY.call(PRIO_PROCESS, thread, nice);
  }

  /** Children of the calling thread get the normal policy and no negative nice value. */
  static int resetPriorityOnFork() {
    try (var arena = Arena.ofConfined()) {
      var parameter = arena.allocateFrom(JAVA_INT, 0);
      return SCHED_SETSCHEDULER.call(0, SCHED_RESET_ON_FORK, parameter.address());
    }
  }

  /** Keeps the pages of all current mappings in memory once they have been used. */
  static int lockMemory() {
    return MLOCKALL.call(MCL_CURRENT | MCL_ONFAULT);
  }
}
