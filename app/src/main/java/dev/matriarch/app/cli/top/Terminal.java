package dev.matriarch.app.cli.top;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.program.ProgramRun;
import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The terminal in full-screen mode: unbuffered keys and the alternate screen. Its previous state is
 * restored when the program exits.
 */
final class Terminal implements AutoCloseable {
  private static final String ENTER = "\033[?1049h\033[?25l";
  private static final String LEAVE = "\033[?25h\033[?1049l";
  private static final Size USUAL = new Size(80, 24);
  private static final long MEASURE_AGAIN_NANOS = 1_000_000_000;

  record Size(int columns, int rows) {}

  private final PrintWriter out;
  private final String settings;
  private final Thread lastResort = new Thread(this::restore, "restore-terminal");
  private Size size = measured();
  private long measuredNanos = System.nanoTime();

  private Terminal(PrintWriter out, String settings) {
    this.out = out;
    this.settings = settings;
  }

  /**
   * Switches to full-screen mode.
   *
   * @throws CliFailure if there is no terminal
   */
  static Terminal open(PrintWriter out) {
    var isThere =
        Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent()
            && !"dumb".equals(System.getenv("TERM"));
    if (!isThere) {
      throw new CliFailure(
          "top requires a terminal. Use ssh -t, or run `matriarch list -W` instead.");
    }
    var terminal = new Terminal(out, stty("-g"));
    Runtime.getRuntime().addShutdownHook(terminal.lastResort);
    var _ = stty("-icanon", "-echo", "min", "1", "susp", "undef");
    out.print(ENTER);
    out.flush();
    return terminal;
  }

  /** The terminal's size, measured at most once a second to detect resizing. */
  Size size() {
    if (System.nanoTime() - measuredNanos > MEASURE_AGAIN_NANOS) {
      measuredNanos = System.nanoTime();
      size = measured();
    }
    return size;
  }

  private static Size measured() {
    var words = stty("size").split(" ", -1);
    try {
      var told = new Size(Integer.parseInt(words[1]), Integer.parseInt(words[0]));
      return told.columns() > 0 && told.rows() > 0 ? told : USUAL;
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException unknown) {
      return USUAL;
    }
  }

  /** Runs stty(1) on standard input. */
  private static String stty(String... arguments) {
    var command = new ArrayList<>(List.of("stty"));
    command.addAll(List.of(arguments));
    try {
      return ProgramRun.of(ProgramRun.builder(command).redirectInput(Redirect.INHERIT), "")
          .output()
          .strip();
    } catch (IOException e) {
      throw new CliFailure("could not run stty (from coreutils): " + e.getMessage());
    }
  }

  private void restore() {
    out.print(LEAVE);
    out.flush();
    var _ = stty(settings);
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(lastResort);
    restore();
  }
}
