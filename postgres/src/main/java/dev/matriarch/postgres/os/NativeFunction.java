package dev.matriarch.postgres.os;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;

/**
 * A function of the C library with up to six integers or addresses as arguments.
 *
 * <p>64-bit Linux passes each of them in a register, so all functions share one method handle. Java
 * would otherwise generate code for each signature while the agent starts.
 */
public record NativeFunction(MemorySegment code) {
  private static final int ARGUMENTS = 6;
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();
  private static final long ERRNO =
      STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

  @SuppressWarnings("restricted")
  private static final MethodHandle CALL =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.firstVariadicArg(1),
              Linker.Option.captureCallState("errno"));

  public static NativeFunction named(String name) {
    return new NativeFunction(Linker.nativeLinker().defaultLookup().findOrThrow(name));
  }

  /** The result as an int, or minus errno in place of -1. */
  public int call(long... arguments) {
    return (int) callForAddress(arguments);
  }

  /** As {@link #call}, for a function that returns an aligned address. */
  public long callForAddress(long... arguments) {
    var all = Arrays.copyOf(arguments, ARGUMENTS);
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(STATE);
      var result =
          (long) CALL.invokeExact(code, state, all[0], all[1], all[2], all[3], all[4], all[5]);
      // The upper half of an int's register is undefined.
      return (int) result == -1 ? -state.get(JAVA_INT, ERRNO) : result;
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("a native call failed", e);
    }
  }
}
