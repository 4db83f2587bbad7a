package dev.matriarch.app;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.matriarch.postgres.os.PosixCalls;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The signal by which operators have a file read again. The launcher has it ignored, for else it
 * would stop an agent that is just being started; and Java leaves ignored what it finds so.
 */
final class HangUp {
  private static final Logger LOG = LoggerFactory.getLogger(HangUp.class);

  private HangUp() {}

  /** Does {@code then} at each of them from now on. */
  static void handle(Runnable then) {
    heed();
    try {
      // By reflection, as the compiler warns of these two whatever one says.
      var signal = Class.forName("sun.misc.Signal");
      var handler = Class.forName("sun.misc.SignalHandler");
      var handling =
          Proxy.newProxyInstance(
              HangUp.class.getClassLoader(),
              new Class<?>[] {handler},
              (_, _, _) -> {
                then.run();
                return null;
              });
      signal
          .getMethod("handle", signal, handler)
          .invoke(null, signal.getConstructor(String.class).newInstance("HUP"), handling);
    } catch (ReflectiveOperationException e) {
      LOG.warn(
          "could not install the SIGHUP handler. Use `matriarch reload` to reload the"
              + " configuration.",
          e);
    }
  }

  /** Any function that changes nothing will do until Java puts its own there. */
  @SuppressWarnings("restricted")
  private static void heed() {
    var linker = Linker.nativeLinker();
    var library = linker.defaultLookup();
    var signal =
        linker.downcallHandle(
            library.findOrThrow("signal"), FunctionDescriptor.of(ADDRESS, JAVA_INT, ADDRESS));
    try {
      var _ = (MemorySegment) signal.invokeExact(PosixCalls.SIGHUP, library.findOrThrow("abs"));
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("a native call failed", e);
    }
  }
}
