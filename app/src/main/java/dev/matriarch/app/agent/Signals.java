package dev.matriarch.app.agent;

import dev.matriarch.postgres.os.NativeFunction;
import dev.matriarch.postgres.os.PosixCalls;
import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's signal handlers. A shutdown hook would mistake the exit after a fatal error for a
 * request to stop PostgreSQL.
 */
final class Signals {
  private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

  private Signals() {}

  static void onStop(Runnable then) {
    handle("TERM", then);
    handle("INT", then);
  }

  /**
   * The launcher ignores SIGHUP so that it cannot kill a starting agent. Java installs no handler
   * for an ignored signal, so that is undone first.
   */
  static void onHangUp(Runnable then) {
    stopIgnoring();
    handle("HUP", then);
  }

  private static void handle(String name, Runnable then) {
    try {
      // Uses reflection because the compiler's warning about these classes cannot be suppressed.
      var signal = Class.forName("sun.misc.Signal");
      var handler = Class.forName("sun.misc.SignalHandler");
      var handling =
          Proxy.newProxyInstance(
              Signals.class.getClassLoader(),
              new Class<?>[] {handler},
              (_, _, _) -> {
                then.run();
                return null;
              });
      signal
          .getMethod("handle", signal, handler)
          .invoke(null, signal.getConstructor(String.class).newInstance(name), handling);
    } catch (ReflectiveOperationException e) {
      LOG.warn("could not install the handler for SIG{}", name, e);
    }
  }

  /** Replaces SIG_IGN with a harmless function, abs(3), until Java installs its own handler. */
  private static void stopIgnoring() {
    var harmless = NativeFunction.named("abs").code().address();
    var _ = NativeFunction.named("signal").call(PosixCalls.SIGHUP, harmless);
  }
}
