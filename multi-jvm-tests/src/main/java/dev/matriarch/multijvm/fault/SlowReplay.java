package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Lets a standby's startup process run only for moments, until closed or restarted. */
public final class SlowReplay implements AutoCloseable {
  /** Ends with its input. With a program for each signal, replay would catch up in between. */
  private static final String SCRIPT =
      """
      while kill -STOP "$1"; do
        read -rt 0.05
        status=$?
        kill -CONT "$1"
        ((status > 128)) || break
        read -rt 0.0002
      done
      """;

  private final Process pulses;

  public SlowReplay(JvmNode standby) {
    var startup =
        standby.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'").getFirst();
    try {
      pulses = new ProcessBuilder("bash", "-c", SCRIPT, "slow-replay", startup).start();
      OsProcess.prioritize(pulses.pid());
    } catch (IOException e) {
      throw new UncheckedIOException("could not slow down the replay on " + standby, e);
    }
  }

  @Override
  public void close() {
    try {
      pulses.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    pulses.onExit().join();
  }
}
