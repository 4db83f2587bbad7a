package dev.matriarch.postgres.os;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;

/** The CPUs on which a process may run; see sched_setaffinity(2). */
public final class CpuAffinity {
  private static final int MASK_BYTES = 256;
  private static final FunctionDescriptor AFFINITY =
      FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS);
  private static final MethodHandle GET = PosixCalls.function("sched_getaffinity", AFFINITY);
  private static final MethodHandle SET = PosixCalls.function("sched_setaffinity", AFFINITY);
  private static final MethodHandle SYSCALL =
      PosixCalls.function(
          "syscall",
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT),
          Linker.Option.firstVariadicArg(1));
  private static final Map<String, Long> SYS_SETRESUID = Map.of("amd64", 117L, "aarch64", 147L);

  private CpuAffinity() {}

  /** Empty if the process has exited. Pid 0 is the calling thread. */
  public static BitSet of(int pid) {
    try (var arena = Arena.ofConfined()) {
      var mask = arena.allocate(MASK_BYTES, Long.BYTES);
      var _ = PosixCalls.call(state -> (int) GET.invokeExact(state, pid, mask.byteSize(), mask));
      return BitSet.valueOf(mask.toArray(JAVA_BYTE));
    }
  }

  /** Does nothing if the process has exited or belongs to another user. */
  public static void set(int pid, BitSet cpus) {
    try (var arena = Arena.ofConfined()) {
      var mask = arena.allocateFrom(JAVA_BYTE, Arrays.copyOf(cpus.toByteArray(), MASK_BYTES));
      var _ = PosixCalls.call(state -> (int) SET.invokeExact(state, pid, mask.byteSize(), mask));
    }
  }

  /**
   * Without CAP_SYS_NICE, even root may change only processes of its effective user. Requires a
   * platform thread.
   */
  public static void asUser(int user, Runnable changes) {
    var own = PosixCalls.effectiveUser();
    setEffectiveUser(user);
    try {
      changes.run();
    } finally {
      setEffectiveUser(own);
    }
  }

  /** Of the calling thread. The C library's function would change all threads. */
  private static void setEffectiveUser(int user) {
    var number = SYS_SETRESUID.get(System.getProperty("os.arch"));
    if (number != null && user != PosixCalls.effectiveUser()) {
      var _ =
          PosixCalls.call(
              state -> (long) SYSCALL.invokeExact(state, number.longValue(), -1, user, -1));
    }
  }
}
