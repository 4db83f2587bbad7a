package dev.matriarch.app.setup.recovery;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.backup.recovery.RecoveryPlan;
import dev.matriarch.backup.recovery.SelectedRepository;
import dev.matriarch.backup.repository.BackupKey;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.settings.BackupSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The options of {@code init --from-backup}, which it checks against the repository. */
public final class FromBackupOptions {
  /** A leader writes to its stanza every minute. */
  private static final Duration SILENCE = Duration.ofMinutes(3);

  @Option(
      names = "--from-backup",
      description = "Recover the data and the configuration from the repository in --backup.")
  private boolean isGiven;

  @Option(
      names = "--to",
      paramLabel = "TARGET",
      description =
          "With --from-backup: stop at a time such as '2027-03-14 02:00+01', before an LSN such as"
              + " 0/3000148, or at the restore point point:NAME.")
  private Optional<String> time = Optional.empty();

  @Option(
      names = "--stanza",
      paramLabel = "NAME",
      description =
          "With --from-backup: the stanza to read (default: CLUSTER). Under another name than the"
              + " original's, the cluster is a copy that never writes to it.")
  private Optional<String> stanza = Optional.empty();

  @Option(
      names = "--timeline",
      paramLabel = "NUMBER",
      description =
          "With --from-backup: the timeline to follow (default: the one that the cluster was on).")
  private Optional<Integer> timeline = Optional.empty();

  @Option(
      names = "--stop-at-hole",
      description =
          "With --from-backup: accept the loss of all commits after a missing WAL segment.")
  private boolean stopsAtHole;

  @Option(
      names = "--allow-damaged",
      description = "With --from-backup: also use a backup that has pages with invalid checksums.")
  private boolean allowsDamage;

  @Option(
      names = "--original-is-gone",
      description =
          "With --from-backup: continue although the original has archived within the last 3"
              + " minutes.")
  private boolean isOriginalGone;

  public boolean isGiven() {
    return isGiven;
  }

  /**
   * Reads the repository, and adds what the cluster used to {@code options}. Empty without {@code
   * --from-backup}.
   *
   * @param clients the networks of {@code --clients}
   */
  public Optional<DataOrigin> origin(
      String scope, List<Member> members, List<String> clients, ClusterOptions options) {
    if (!isGiven) {
      if (time.isPresent()
          || stanza.isPresent()
          || timeline.isPresent()
          || stopsAtHole
          || allowsDamage
          || isOriginalGone) {
        throw new CliFailure(
            "--to, --stanza, --timeline, --stop-at-hole, --allow-damaged and --original-is-gone"
                + " require --from-backup.");
      }
      return Optional.empty();
    }
    if (!options.withBackups()) {
      throw new CliFailure(
          "--from-backup requires the repository: --backup DIRECTORY or --backup"
              + " s3://BUCKET/PATH.");
    }

    var request = new RecoveryRequest(target(), timeline, stopsAtHole, allowsDamage);
    var name = stanza.orElse(scope);
    options.useExistingStanza(name);
    var typed = options.dynamic(scope, members);
    var plan =
        read(DynamicSettingsReader.read(typed).settings().backup().orElseThrow(), request, options);
    var isCopy = !scope.equals(plan.configuration().map(StoredConfiguration::scope).orElse(name));
    if (!isCopy) {
      requireSilence(name, plan.lastWrite());
    }

    var keys = new LinkedHashMap<String, Object>();
    keys.put("backup", Objects.requireNonNull(typed.get("backup")));
    // The agent need not search for a restore point again.
    keys.put("to", plan.route().target().text());
    timeline.ifPresent(it -> keys.put("timeline", it));
    keys.put("stop_at_hole", stopsAtHole);
    if (allowsDamage) {
      keys.put("allow_damaged", true);
    }
    if (!isCopy) {
      keys.put("last_write", plan.lastWrite().toString());
    }

    var stored =
        plan.configuration()
            .orElseGet(() -> reading(() -> StoredConfiguration.inBackup(name, plan.manifest())));
    var carried =
        new CarriedConfiguration(stored, members, isCopy, !options.virtualIps().isEmpty());
    var hba = new CarriedHba(stored, clients, options.withTls());
    options.inherit(carried.settings(), carried.usedTls() || hba.requiresTls(), isCopy);
    return Optional.of(
        new BackupOrigin(plan, request.target(), keys, stored, carried, hba, isCopy));
  }

  private RestoreTarget target() {
    try {
      var target = RestoreTarget.parse(time.orElse(RestoreTarget.LATEST));
      if (target instanceof RestoreTarget.At && target.isAfter(Instant.now())) {
        throw new CliFailure(
            "--to: %s is in the future. Omit --to for the latest data.".formatted(target.text()));
      }
      return target;
    } catch (IllegalArgumentException e) {
      throw new CliFailure("--to: " + e.getMessage());
    }
  }

  private static RecoveryPlan read(
      BackupSettings backup, RecoveryRequest request, ClusterOptions options) {
    var secrets = options.s3Keys().orElse("") + options.backupKey().map(BackupKey::text).orElse("");
    var pgBackRest =
        pgBackRest(
            backup.stanza(),
            SelectedRepository.environment(backup.repository().orElseThrow(), secrets));
    return reading(
        () -> RecoveryPlan.read(pgBackRest, request, RecoveryRules.Refused.STOP_AT_HOLE));
  }

  public static PgBackRest pgBackRest(String stanza, Map<String, String> environment) {
    if (ProgramRun.of(List.of("pgbackrest", "version"), Path.of("/")).isEmpty()) {
      throw new CliFailure(
          "init reads the repository with pgBackRest. Install the package pgbackrest on this"
              + " host.");
    }
    return new PgBackRest(Optional.empty(), stanza, environment);
  }

  public static <T> T reading(Supplier<T> work) {
    try {
      return work.get();
    } catch (PgBackRest.Failure e) {
      throw new CliFailure(
          e.detail().contains("requires option: repo1-s3-key")
              ? "the bucket requires keys. Specify them with --s3-key-file."
              : (e.getMessage() + "\n" + e.detail()).strip());
    }
  }

  private void requireSilence(String name, Instant lastWrite) {
    if (!isOriginalGone && lastWrite.plus(SILENCE).isAfter(Instant.now())) {
      throw new CliFailure(
          "the original cluster may still be running: it wrote to stanza %1$s at %2$s. For a copy, use another cluster name and --stanza %1$s. If the original will never run again, add --original-is-gone."
              .formatted(name, lastWrite));
    }
  }
}
