package dev.matriarch.app.doctor;

import dev.matriarch.backup.repository.PgBackRestFile;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.Security;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The ways in which PostgreSQL's user could become root.
 *
 * @param root the directory that contains {@code /etc} and {@code /proc}
 */
record RootChecks(Path root, AgentSettings settings, DynamicSettings dynamic) {
  List<Finding> run(AgentUser account) {
    var findings = new ArrayList<Finding>();
    var etc = root.resolve("etc/matriarch");
    var file = etc.resolve("matriarch.yml");
    if (RootAccess.isRoot() && account.switchTo().isEmpty()) {
      // It cannot be changed without stopping PostgreSQL, so this is never more than a note.
      findings.add(
          Check.AGENT.note(
              "the agent runs as root, and works in directories that PostgreSQL's user can change",
              "Run it as that user, as the systemd unit does."));
    } else if (Files.exists(file) && Stream.of(etc, file).anyMatch(account::canWrite)) {
      findings.add(
          Check.SECURITY.difference(
              dynamic.security(),
              "user %s can change %s, which root's commands read".formatted(account.name(), file),
              "Check its content. Then run `chown root:%1$s %2$s %3$s && chmod g=rX,o-w %2$s %3$s`."
                  .formatted(account.name(), etc, file)));
    }
    if (dynamic.backup().flatMap(BackupSettings::repository).isPresent()) {
      findings.addAll(pgBackRest());
    }
    return findings;
  }

  private List<Finding> pgBackRest() {
    var text = "if root runs pgbackrest, it reads a configuration that user postgres can change";
    try {
      var target = Files.readSymbolicLink(root.resolve("etc/pgbackrest/pgbackrest.conf"));
      if (target.equals(PgBackRestFile.path(settings))) {
        var hint =
            dynamic.security().equals(Security.OFF)
                ? "Run pgbackrest only as postgres. That can be enforced once a security setting is"
                    + " on."
                : "Run `matriarch install` as root. Afterward, only postgres can run pgbackrest.";
        return List.of(Check.SECURITY.difference(dynamic.security(), text, hint));
      }
      return Files.readAllLines(root.resolve("proc/sys/fs/protected_symlinks")).contains("0")
          ? List.of(
              Check.DIRECTORIES.note(text, "Set the kernel parameter fs.protected_symlinks to 1."))
          : List.of();
    } catch (IOException _) {
      return List.of(); // the operator's own file
    }
  }
}
