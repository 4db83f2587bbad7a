import dev.matriarch.app.HelpLayout;
import dev.matriarch.app.Matriarch;
import dev.matriarch.app.version.BuildVersion;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Writes the manual page and the completion for bash, both from the commands themselves. Called by deploy/package:
 * {@code java -cp 'lib/*' Pages.java matriarch.1 COMPLETION}.
 */
final class Pages {
  private static final String REST =
      """
      .SH EXIT STATUS
      0 on success; 1 on failure, with an "Error:" message on standard error; 2 on a usage error.
      .SH ENVIRONMENT
      .TP
      .B PATRONICTL_CONFIG_FILE
      An agent's configuration file, used if \\fB\\-c\\fR is not specified.
      .TP
      .B MATRIARCH_JAVA_OPTIONS
      Additional JVM options. The AOT cache depends on them: run \\fBmatriarch prepare\\fR after a change.
      .TP
      .B MATRIARCH_CACHE_DIR
      The directory for the AOT caches that \\fBmatriarch prepare\\fR builds.
      .TP
      .B MATRIARCH_JAVA_HOME
      The Java 25 installation to use instead of the default.
      .SH FILES
      .TP
      .I /etc/matriarch/matriarch.yml
      The configuration file of this host's agent.
      .TP
      .I /etc/matriarch/NAME.yml
      The configuration file of an additional agent on this host, run by the service matriarch@NAME.
      .SH SEE ALSO
      .BR systemctl (1),
      .BR journalctl (1),
      .BR psql (1)
      """;

  public static void main(String[] arguments) throws Exception {
    var program = Matriarch.commandLine();
    Files.writeString(Path.of(arguments[0]), manual(program));
    Files.writeString(Path.of(arguments[1]), AutoComplete.bash("matriarch", program).replaceFirst("^#!.*\n", ""));
  }

  private static String manual(CommandLine program) {
    var page = new ArrayList<String>();
    page.add(".TH MATRIARCH 1 \"\" \"Matriarch " + BuildVersion.current() + "\" \"User Commands\"");
    page.add(".SH NAME");
    page.add("matriarch \\- " + sentence(program.getCommandSpec()).replaceAll("[.]$", ""));
    page.add(".SH SYNOPSIS");
    page.add(".B matriarch");
    page.add("[\\fIOPTIONS\\fR] \\fICOMMAND\\fR ...");
    page.add(".SH OPTIONS");
    options(program.getCommandSpec(), page);
    page.add(".SH COMMANDS");
    commands(program, page);
    return page.stream().collect(Collectors.joining("\n", "", "\n")) + REST;
  }

  private static void commands(CommandLine parent, List<String> page) {
    for (var command : parent.getSubcommands().values().stream().distinct().toList()) {
      var spec = command.getCommandSpec();
      if (!spec.usageMessage().hidden()) {
        page.add(".SS \"" + text(command.getHelp().synopsis(0).strip().replaceAll("\\s+", " ")) + "\"");
        page.add(sentence(spec));
        options(spec, page);
        if (command.getSubcommands().isEmpty()) {
          page.add(".TP\nExamples:\n.nf");
          HelpLayout.examples(spec).forEach(it -> page.add(text(it).replace("'", "\\(aq")));
          page.add(".fi");
        }
        commands(command, page);
      }
    }
  }

  private static void options(CommandSpec spec, List<String> page) {
    for (var parameter : spec.positionalParameters()) {
      if (parameter.description().length > 0) {
        item("\\fI" + text(parameter.paramLabel()) + "\\fR", parameter.description(), page);
      }
    }
    var isProgram = spec.parent() == null;
    for (var option : spec.options()) {
      if (!option.hidden() && (isProgram || !(option.usageHelp() || option.versionHelp()))) {
        item(names(option), option.description(), page);
      }
    }
  }

  private static void item(String title, String[] description, List<String> page) {
    page.add(".TP");
    page.add(title);
    page.add(text(String.join(" ", description)));
  }

  private static String names(OptionSpec option) {
    var value = option.arity().max() == 0 ? "" : " \\fI" + text(option.paramLabel()) + "\\fR";
    return List.of(option.names()).stream()
        .map(it -> "\\fB" + text(it) + "\\fR" + value)
        .collect(Collectors.joining(", "));
  }

  private static String sentence(CommandSpec spec) {
    return text(String.join(" ", spec.usageMessage().description()));
  }

  /** Escapes text for groff, which converts hyphens and reads a leading dot as a command. */
  private static String text(String plain) {
    var escaped =
        Ansi.OFF.string(plain).replace("\\", "\\e").replace("-", "\\-").replace("\"", "\\(dq").replace("%n", " ");
    return escaped.startsWith(".") || escaped.startsWith("'") ? "\\&" + escaped : escaped;
  }
}
