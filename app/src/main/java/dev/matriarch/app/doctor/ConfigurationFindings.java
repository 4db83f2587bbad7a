package dev.matriarch.app.doctor;

import dev.matriarch.app.configuration.ConfigurationCheck;
import dev.matriarch.config.source.ConfigurationSource;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The messages of {@code --validate-config} as findings of {@code doctor}. */
public final class ConfigurationFindings {
  private static final String WARNING = "warning: ";

  private ConfigurationFindings() {}

  public static List<Finding> of(ConfigurationSource source) {
    var messages = new StringWriter();
    var command =
        new CommandLine(CommandSpec.create())
            .setOut(new PrintWriter(Writer.nullWriter()))
            .setErr(new PrintWriter(messages));
    var isValid = ConfigurationCheck.run(source, false, command) == 0;
    var findings =
        messages
            .toString()
            .lines()
            .map(it ->
                isValid || it.startsWith(WARNING)
                    ? Check.CONFIGURATION.warning(
                        it.replaceFirst("^" + WARNING, ""),
                        it.contains(". Run `") ? "" : hint(it, source))
                    : Check.CONFIGURATION.error(it, hint(it, source)))
            .toList();
    return findings.isEmpty() ? List.of(Check.CONFIGURATION.ok(source + " is valid")) : findings;
  }

  /** Only the messages about a file that cannot be read mention the user. */
  private static String hint(String message, ConfigurationSource source) {
    return message.contains("this user")
        ? "Check the path, and give the agent's user read access, for example with"
            + " `chown root:postgres FILE` and `chmod 640 FILE`."
        : "Edit %s.".formatted(source);
  }
}
