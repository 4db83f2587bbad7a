package dev.matriarch.app.setup.install;

import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.S3Keys;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.backup.repository.PgBackRestFile;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.Security;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Points pgBackRest at the file that the agent writes, and schedules the backups. Root never
 * creates or changes the repository, because its path comes from the dynamic configuration.
 */
record BackupSetup(HostPlan plan, AgentSettings settings) {
  private static final String TIMER = "matriarch-backup-";

  /** The lines of the file that pgBackRest's packages install. */
  private static final Pattern PACKAGED =
      Pattern.compile("\\s*(#.*|\\[global]|repo1?-path=/var/lib/pgbackrest)?\\s*");

  /**
   * Adds to the plan.
   *
   * @param hasKeys whether the keys for S3 are or will be in {@code /etc/matriarch}
   */
  void prepare(DynamicSettings dynamic, boolean hasKeys) {
    var backup = dynamic.backup();
    if (backup.isEmpty()) {
      plan.enabled(TIMER).forEach(plan::disable);
    }
    var repository = backup.flatMap(BackupSettings::repository);
    // A copy only reads the original's repository.
    if (repository.isEmpty()
        && settings.bootstrap().method() instanceof BootstrapMethod.FromBackup
        && plan.requireProgram("pgbackrest", "pgbackrest")
        && hasKeys) {
      linkS3Keys();
    }
    if (repository.isEmpty() || !plan.requireProgram("pgbackrest", "pgbackrest")) {
      return;
    }
    var file = plan.etc("pgbackrest/pgbackrest.conf");
    var inUse = Files.exists(file, LinkOption.NOFOLLOW_LINKS) ? file : plan.etc("pgbackrest.conf");
    if (!leadsToAgentsFile(file)
        && !HostPlan.textOf(inUse).lines().allMatch(PACKAGED.asMatchPredicate())) {
      plan.leave(
          "%s has your own settings, so backup.repository does not apply to this host. If archive_command or a backup job uses the file, first give them a copy with --config. Then move the file away, and put additional options into %s."
              .formatted(inUse, plan.etc("pgbackrest/conf.d")));
      return;
    }
    // Some scripts run pgbackrest as root. The way back is closed, because postgres can change the
    // dynamic configuration.
    if (dynamic.security().equals(Security.OFF) && !isLink(file, guarded().path())) {
      link(file, guarded().target());
    } else {
      linkOnlyForPostgres(file);
    }
    provideAccess(repository.get(), hasKeys);
    plan.link("matriarch-backup@.service");
    plan.link(TIMER + "test.service");
    for (var timer : List.of(TIMER + "full.timer", TIMER + "diff.timer", TIMER + "test.timer")) {
      plan.link(timer);
      plan.enable(timer);
    }
  }

  /**
   * Lets pgBackRest find the backup key, which must precede {@code backup.encrypt}.
   *
   * @param hasKey whether it is or will be in {@code /etc/matriarch}
   */
  void prepareKey(Optional<BackupSettings> backup, boolean hasKey) {
    if (!hasKey) {
      if (backup.filter(BackupSettings::isEncrypted).isPresent()) {
        plan.leave(
            "this host has no key for the encrypted backups. Specify it with --backup-key-file.");
      }
      return;
    }
    var included = plan.etc("pgbackrest/conf.d");
    // pgBackRest rejects an option that is set twice, and would stop archiving.
    Stream.concat(
            DirectoryEntries.names(included).map(included::resolve),
            Stream.of(plan.etc("pgbackrest/pgbackrest.conf"), plan.etc("pgbackrest.conf")))
        .filter(it -> !leadsToAgentsFile(it))
        .filter(it -> BackupKey.isOperators("" + it.getFileName(), HostPlan.textOf(it)))
        .findFirst()
        .ifPresentOrElse(
            it ->
                plan.leave(
                    "%s has your own encryption options, so the backup key is not used. Remove one of the two."
                        .formatted(it)),
            () -> link(included.resolve(BackupKey.LINK), plan.etc("matriarch/" + BackupKey.FILE)));
  }

  private void provideAccess(BackupSettings.Repository repository, boolean hasKeys) {
    var included = plan.etc("pgbackrest/conf.d");
    if (hasKeys) {
      linkS3Keys();
    }

    if (repository.bucket().isEmpty()) {
      if (!HostPlan.postgresCanWriteTo(Path.of(repository.path()))) {
        plan.leave(
            "user postgres cannot write to the backup repository %s. Mount the shared directory there, and run: chown postgres: %1$s"
                .formatted(repository.path()));
      }
    } else if (!hasKeys
        && DirectoryEntries.names(included)
            .filter(it -> it.endsWith(".conf"))
            .noneMatch(it -> HostPlan.textOf(included.resolve(it)).contains("repo1-s3-key"))) {
      plan.leave("this host has no keys for S3. Specify them with --s3-key-file.");
    }
  }

  private void linkS3Keys() {
    link(
        plan.etc("pgbackrest/conf.d/matriarch-" + S3Keys.FILE),
        plan.etc("matriarch/" + S3Keys.FILE));
  }

  private PostgresOnlyLink guarded() {
    return new PostgresOnlyLink(
        plan.etc("pgbackrest/postgres-only"), PgBackRestFile.path(settings));
  }

  private boolean leadsToAgentsFile(Path file) {
    return isLink(file, guarded().target()) || isLink(file, guarded().path());
  }

  /** The agent's file belongs to postgres, and can name programs that pgBackRest runs. */
  private void linkOnlyForPostgres(Path file) {
    var guarded = guarded();
    if ((isLink(file, guarded.path()) && isLink(guarded.path(), guarded.target()))
        || !requireRootsDirectory(file)) {
      return;
    }
    guarded.create(plan);
    if (leadsToAgentsFile(file)) {
      // Atomic, so that archiving continues.
      plan.run("ln", "-sfT", guarded.path().toString(), file.toString());
      plan.reportRepair(
          "%s is now only for user postgres. Run pgbackrest as that user.".formatted(file));
    } else {
      link(file, guarded.path());
    }
  }

  private boolean requireRootsDirectory(Path file) {
    var directory = file.resolveSibling("");
    var isExposed = RootAccess.isExposed(directory);
    if (isExposed) {
      plan.leave(
          "user postgres can change %s. Check its content, and let only root write to %s and its subdirectories."
              .formatted(directory, plan.etc("pgbackrest")));
    }
    return !isExposed;
  }

  private void link(Path link, Path target) {
    if (isLink(link, target) || !requireRootsDirectory(link)) {
      return;
    }
    plan.announce("%s will become a link to %s.".formatted(link, target));
    var directory = link.resolve("..").normalize();
    if (Files.notExists(directory)) {
      plan.run("install", "-d", "-m", "755", directory.toString());
    }
    plan.run("ln", "-sT", "--backup=numbered", target.toString(), link.toString());
  }

  private static boolean isLink(Path link, Path target) {
    try {
      return Files.readSymbolicLink(link).equals(target);
    } catch (IOException _) {
      return false;
    }
  }
}
