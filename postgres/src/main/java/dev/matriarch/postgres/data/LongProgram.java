package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.PgCommand;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a program that may take hours, and logs its last output every minute, so that operators can
 * tell whether it hangs.
 *
 * @param name for the log
 * @param verbose whether every line of output is logged
 */
record LongProgram(String name, boolean verbose) {
  private static final Logger LOG = LoggerFactory.getLogger(LongProgram.class);
  private static final Duration LOG_EVERY = Duration.ofMinutes(1);

  /** Receives the program's output, on the reader threads. */
  private static final class Output implements PgCommand.Listener {
    private final LongProgram program;

    private volatile Optional<String> last = Optional.empty();

    Output(LongProgram program) {
      this.program = program;
    }

    @Override
    public boolean consumeProgress(String line) {
      printed(line);
      return false;
    }

    @Override
    public void printed(String line) {
      last = Optional.of(line);

      if (program.verbose) {
        LOG.info("{}: {}", program.name, line);
      }
    }
  }

  PgCommand.Result run(PgCommand command) {

    var output = new Output(this);
    var began = System.nanoTime();
    var reporter =
        BackgroundTask.start(
            "tell of " + name,
            () -> {
              try {
                while (true) {
                  Thread.sleep(LOG_EVERY);
                  LOG.info(
                      "{} has been running for {} min{}",
                      name,
                      Duration.ofNanos(System.nanoTime() - began).toMinutes(),
                      output.last.map(it -> "; last output: " + it).orElse(""));
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
    try {
      return command.run(SourceWatch.UNTIL_ENDED, output);
    } finally {
      reporter.interrupt();
    }
  }
}
