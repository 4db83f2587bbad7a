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
 * Handles SIGHUP, which requests a reload. The launcher ignores the signal so that it cannot kill a
 * starting agent. Java installs no handler for an ignored signal, so that is undone first.
 */
final class HangUp {
  private static final Logger LOG = LoggerFactory.getLogger(HangUp.class);

  private HangUp() {}

  /** Runs {@code then} on every SIGHUP from now on. */
  static void handle(Runnable then) {
    stopIgnoring();
    try {
      // Uses reflection because the compiler's warning about these classes cannot be suppressed.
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

  /** Replaces SIG_IGN with a harmless function, abs(3), until Java installs its own handler. */
  @SuppressWarnings("restricted")
  private static void stopIgnoring() {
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
