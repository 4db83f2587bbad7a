package dev.matriarch.postgres.os;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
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

  private static final Linker LINKER = Linker.nativeLinker();
  private static final Linker.Option ERRNO = Linker.Option.captureCallState("errno");
  private static final StructLayout CALL_STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO_FIELD =
      CALL_STATE.varHandle(MemoryLayout.PathElement.groupElement("errno"));

  private static final MethodHandle KILL =
      function("kill", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
  private static final MethodHandle CLOSE =
      function("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final MethodHandle OPEN =
      function(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle WRITE =
      function("write", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG));
  private static final MethodHandle IOCTL =
      function(
          "ioctl",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle POLL =
      function("poll", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
  private static final MethodHandle CLOCK_GETTIME =
      function("clock_gettime", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));
  private static final MethodHandle GETPEERNAME =
      function("getpeername", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, ADDRESS));
  private static final MethodHandle GETSOCKNAME =
      function("getsockname", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, ADDRESS));
  private static final MethodHandle SETSOCKOPT =
      function(
          "setsockopt",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT));
  private static final MethodHandle GETEUID = function("geteuid", FunctionDescriptor.of(JAVA_INT));
  private static final MethodHandle SETPRIORITY =
      function("setpriority", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
  private static final MethodHandle SCHED_SETSCHEDULER =
      function("sched_setscheduler", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS));
  private static final MethodHandle MLOCKALL =
      function("mlockall", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final MethodHandle SYSCALL =
      function(
          "syscall",
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT),
          Linker.Option.firstVariadicArg(1));

  private PosixCalls() {}

  /** Sends a signal; 0 only asks whether one could be sent. */
  public static int kill(int pid, int signal) {
    return (int) call(state -> (int) KILL.invokeExact(state, pid, signal));
  }

  /** A descriptor that becomes readable when the process ends (Linux 5.3 and newer). */
  static int pidfdOpen(int pid) {
    return (int) call(state -> (long) SYSCALL.invokeExact(state, SYS_PIDFD_OPEN, pid, 0));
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
      return (int) call(state -> (int) OPEN.invokeExact(state, name, flags));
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
      var result = (int) call(state -> (int) IOCTL.invokeExact(state, fd, request, argument));
      return result < 0 ? result : argument.get(JAVA_INT, 0);
    }
  }

  public static long write(int fd, String text) {
    try (var arena = Arena.ofConfined()) {
      var bytes = arena.allocateFrom(text, StandardCharsets.UTF_8);
      var size = bytes.byteSize() - 1;
      return call(state -> (long) WRITE.invokeExact(state, fd, bytes, size));
    }
  }

  public static int close(int fd) {
    return (int) call(state -> (int) CLOSE.invokeExact(state, fd));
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
        result = (int) call(state -> (int) POLL.invokeExact(state, poll, 1L, -1));
      } while (result == -EINTR);
      return result;
    }
  }

  /** Nanoseconds since the host's boot, its suspended time included. */
  static long bootNanos() {
    try (var arena = Arena.ofConfined()) {
      var timespec = arena.allocate(16, 8);
      var result = call(state -> (int) CLOCK_GETTIME.invokeExact(state, CLOCK_BOOTTIME, timespec));
      if (result < 0) {
        throw new IllegalStateException(
            "the clock CLOCK_BOOTTIME is not available, errno " + -result + "; Linux is required");
      }
      return timespec.get(JAVA_LONG, 0) * 1_000_000_000L + timespec.get(JAVA_LONG, 8);
    }
  }

  /** The remote port of a TCP socket; negative for any other descriptor. */
  static int peerPort(int fd) {
    return port(
        (address, size) -> call(state -> (int) GETPEERNAME.invokeExact(state, fd, address, size)));
  }

  /** The local port of a TCP socket; negative for any other descriptor. */
  static int localPort(int fd) {
    return port(
        (address, size) -> call(state -> (int) GETSOCKNAME.invokeExact(state, fd, address, size)));
  }

  private static int port(SocketName name) {
    try (var arena = Arena.ofConfined()) {
      var address = arena.allocate(SOCKADDR_MAX, 4);
      var size = arena.allocate(JAVA_INT);
      size.set(JAVA_INT, 0, SOCKADDR_MAX);
      var result = name.invoke(address, size);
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
      return (int)
          call(state -> (int) SETSOCKOPT.invokeExact(state, fd, level, option, value, size));
    }
  }

  public static int effectiveUser() {
    return (int) call(state -> (int) GETEUID.invokeExact(state));
  }

  /** Sets the nice value of one thread; 0 is the calling one. */
  static int setNice(int thread, int nice) {
    return (int) call(state -> (int) SETPRIORITY.invokeExact(state, PRIO_PROCESS, thread, nice));
  }

  /** Children of the calling thread get the normal policy and no negative nice value. */
  static int resetPriorityOnFork() {
    try (var arena = Arena.ofConfined()) {
      var parameter = arena.allocateFrom(JAVA_INT, 0);
      return (int)
          call(state ->
              (int) SCHED_SETSCHEDULER.invokeExact(state, 0, SCHED_RESET_ON_FORK, parameter));
    }
  }

  /** Keeps the pages of all current mappings in memory once they have been used. */
  static int lockMemory() {
    return (int) call(state -> (int) MLOCKALL.invokeExact(state, MCL_CURRENT | MCL_ONFAULT));
  }

  private interface SocketName {
    long invoke(MemorySegment address, MemorySegment size);
  }

  /** Invokes a handle of {@link #function}, with {@code state} as its first argument. */
  public interface NativeCall {
    long invoke(MemorySegment state) throws Throwable;
  }

  /** The result of the call, or minus errno if it returned -1. */
  public static long call(NativeCall nativeCall) {
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(CALL_STATE);
      var result = nativeCall.invoke(state);
      return result == -1 ? -(int) ERRNO_FIELD.get(state, 0L) : result;
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("a native call failed", e);
    }
  }

  /** A function of the C library, for {@link #call}. */
  @SuppressWarnings("restricted")
  public static MethodHandle function(
      String name, FunctionDescriptor descriptor, Linker.Option... options) {
    var all = new Linker.Option[options.length + 1];
    System.arraycopy(options, 0, all, 0, options.length);
    all[options.length] = ERRNO;
    var address =
        LINKER
            .defaultLookup()
            .find(name)
            .orElseThrow(() -> new IllegalStateException("the C library has no function " + name));
    return LINKER.downcallHandle(address, descriptor, all);
  }
}
