package dev.matriarch.postgres.os;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;

/** The CPUs on which a process may run; see sched_setaffinity(2). */
public final class CpuAffinity {
  private static final int MASK_BYTES = 256;
  private static final NativeFunction GET = NativeFunction.named("sched_getaffinity");
  private static final NativeFunction SET = NativeFunction.named("sched_setaffinity");
  private static final NativeFunction SYSCALL = NativeFunction.named("syscall");
  private static final Map<String, Long> SYS_SETRESUID = Map.of("amd64", 117L, "aarch64", 147L);

  private CpuAffinity() {}

  /** Empty if the process has exited. Pid 0 is the calling thread. */
  public static BitSet of(int pid) {
    try (var arena = Arena.ofConfined()) {
      var mask = arena.allocate(MASK_BYTES, Long.BYTES);
      var _ = GET.call(pid, mask.byteSize(), mask.address());
      return BitSet.valueOf(mask.toArray(JAVA_BYTE));
    }
  }

  /** Does nothing if the process has exited or belongs to another user. */
  public static void set(int pid, BitSet cpus) {
    try (var arena = Arena.ofConfined()) {
      var mask = arena.allocateFrom(JAVA_BYTE, Arrays.copyOf(cpus.toByteArray(), MASK_BYTES));
      var _ = SET.call(pid, mask.byteSize(), mask.address());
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
      var _ = SYSCALL.call(number.longValue(), -1, user, -1);
    }
  }
}
