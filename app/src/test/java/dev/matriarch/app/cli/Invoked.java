package dev.matriarch.app.cli;

import dev.matriarch.app.Matriarch;
import dev.matriarch.app.client.Dialect;
import java.io.PrintWriter;
import java.io.StringWriter;

/** What a command line printed, and its exit status. */
record Invoked(int status, String out, String err) {
  static Invoked run(String... arguments) {
    return run(Dialect.MATRIARCH, arguments);
  }

  static Invoked run(Dialect dialect, String... arguments) {
    var out = new StringWriter();
    var err = new StringWriter();
    var status =
        Matriarch.commandLine(dialect)
            .setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true))
            .execute(arguments);
    return new Invoked(status, out.toString(), err.toString());
  }
}
