package dev.matriarch.app.setup.install;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/**
 * One run of {@code install}: where it writes, and how it asks and informs the operator.
 *
 * @param managesHost false with {@code --to}, which leaves the host and its services unchanged
 * @param force whether to continue without confirmation
 */
record Installation(
    MemberFolder target, boolean managesHost, HostPlan plan, boolean force, CommandSpec spec) {
  static final Path ETC = Path.of("/etc/matriarch");
  static final String AGENT_UNIT = "matriarch.service";

  static boolean isActive(String unit) {
    return HostPlan.ask("systemctl", "is-active", unit).isPresent();
  }

  void describe() {
    list("Changes to this host:", plan.changes());
    plan.warnings().forEach(it -> spec.commandLine().getErr().println("warning: " + it));
  }

  void confirm() {
    describe();
    if (!(plan.changes().isEmpty() && plan.warnings().isEmpty())
        && !force
        && !new Prompt(spec.commandLine().getOut()).confirm("Continue?")) {
      throw new CliFailure("nothing was changed.");
    }
  }

  void write(Map<Path, String> texts) {
    var readers = agentGroup(target.path());
    try {
      RootAccess.createDirectory(target.path(), "rwxr-xr-x");
    } catch (IOException e) {
      throw new CliFailure(
          "could not create %s: %s".formatted(target.path(), FileFailure.reason(e)));
    }
    var files = new PrivateFiles();
    texts.forEach((file, text) -> {
      if (!HostPlan.textOf(file).equals(text)) {
        files.put(file, text);
      }
    });
    files.write(readers);
  }

  /** The service runs as postgres, and must be able to read root's files but not to change them. */
  private static Optional<GroupPrincipal> agentGroup(Path directory) {
    if (!RootAccess.isRoot()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          directory
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByGroupName("postgres"));
    } catch (IOException _) {
      throw new CliFailure(
          "the group \"postgres\" does not exist. Install PostgreSQL, or create that user.");
    }
  }

  /** The Ansible role recognizes a change by these items. */
  void list(String heading, List<String> items) {
    if (!items.isEmpty()) {
      say(heading);
      items.forEach(it -> say("  - " + it));
    }
  }

  void say(String line) {
    spec.commandLine().getOut().println(line);
  }
}
