package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.PgCommand;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a program that may take hours, and tells every minute that it does, and what it has said
 * last: nobody else can tell that from one that hangs.
 *
 * @param name for the log
 * @param verbose whether each of its lines is for the log
 */
record LongProgram(String name, boolean verbose) {
  private static final Logger LOG = LoggerFactory.getLogger(LongProgram.class);
  private static final Duration TELL_EVERY = Duration.ofMinutes(1);

  /** What is heard of it, on threads of their own. */
  private static final class Words implements PgCommand.Listener {
    private final LongProgram program;
    private volatile Optional<String> last = Optional.empty();

    Words(LongProgram program) {
      this.program = program;
    }

    @Override
    public boolean isNews(String line) {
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
    var words = new Words(this);
    var began = System.nanoTime();
    var teller =
        Thread.ofVirtual()
            .name("tell of " + name)
            .start(() -> {
              try {
                while (true) {
                  Thread.sleep(TELL_EVERY);
                  LOG.info(
                      "{} has been running for {} min{}",
                      name,
                      Duration.ofNanos(System.nanoTime() - began).toMinutes(),
                      words.last.map(it -> "; last output: " + it).orElse(""));
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
    try {
      return command.run(SourceWatch.UNTIL_ENDED, words);
    } finally {
      teller.interrupt();
    }
  }
}
