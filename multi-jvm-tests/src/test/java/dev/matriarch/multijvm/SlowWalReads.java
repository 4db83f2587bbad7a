package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.io.IOException;

/** Delays each read of the startup process, like a slow disk: it replays 400 kB/s. */
final class SlowWalReads implements AutoCloseable {

  private final Process tracer;

  SlowWalReads(JvmNode standby) throws IOException {
    var startup = standby.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'");
    tracer =
        new ProcessBuilder(
                "strace",
                "-o",
                "/dev/null",
                "-e",
                "trace=pread64",
                "-e",
                "inject=pread64:delay_enter=20000",
                "-p",
                startup.getFirst())
            .start();
    assertThat(tracer.errorReader().readLine()).contains("attached");
  }

  @Override
  public void close() {
    tracer.destroy();
    tracer.onExit().join();
  }
}
