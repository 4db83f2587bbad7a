package dev.matriarch.upgrade;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.NewData;
import dev.matriarch.replacement.ReplacedData;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The old data that this member has kept in an upgrade. All calls block. */
record KeptData(PostgresHost host, int major) {
  private static final Pattern SETTING = Pattern.compile("(?m)^(\\w+) setting: +(\\w+)$");
  private static final int FIRST_WITH_ORIGIN_LIMIT = 18;

  /** The member's own settings are those of another version, and may name its current paths. */
  private static final List<String> SINGLE_USER =
      List.of(
          "--single",
          "--config_file=/dev/null",
          "--exit_on_error=on",
          "--search_path=pg_catalog",
          "--synchronous_standby_names=",
          "--max_replication_slots=1000",
          "--archive_mode=on", // keeps the WAL for the first primary to archive
          "--log_min_messages=fatal",
          "--log_min_error_statement=panic",
          "--log_error_verbosity=terse");

  /** Empty if it is in the data directory. */
  Optional<Path> directory(NodeView view) throws IOException {
    if (PgVersion.majorOf(host.dataDir()).equals(Optional.of(major))) {
      return Optional.empty();
    }
    var kept = new ReplacedData(host, view, KeptData::isKept).all();
    if (kept.isEmpty()) {
      throw new StepFailure(
          "the old data is gone. Restore a backup of PostgreSQL %d.".formatted(major));
    }
    return Optional.of(kept.getLast());
  }

  private static boolean isKept(Path directory, ClusterRecord record) {
    var former = record.generation().map(it -> it.formerIdentifiers().getLast());
    return ControlFile.read(directory).map(ControlData::systemIdentifier).equals(former);
  }

  /**
   * Gives the agents' roles their configured passwords, which may have changed since the upgrade,
   * and drops the slots that no agent would release. This continues the old timeline, on which no
   * other member can write anymore.
   */
  void prepare(Path directory) throws IOException {
    var swap = NewData.in(host, Optional.of(directory.toString())).swap().orElseThrow();
    var problem = swap.problem(OsUser.of(host.dataDir()).name());
    if (problem.isPresent()) {
      throw new StepFailure(problem.get());
    }
    if (!NewData.isComplete(directory)) {
      return; // its swap was interrupted, so it was prepared before
    }
    var running = RunningPostmaster.in(directory);
    if (running.isPresent()) {
      throw new StepFailure(running.get());
    }
    var programs = Programs.of(host, major);
    try (var script =
        SecretFile.of(
            host.agentDir(),
            Roles.passwordScript(host.settings()) + dropObsoleteSlots(),
            programs.tools().user().switchTo())) {
      var argv =
          new ArrayList<>(
              List.of(
                  "sh",
                  "-c",
                  "\"$@\" <\"$0\"; exit",
                  script.path().toString(),
                  programs.path("postgres")));
      argv.addAll(SINGLE_USER);
      SessionSettings.forSuperusersProgram(new ServerTraits(major))
          .forEach((name, it) -> argv.add("--" + name + "=" + it));
      argv.addAll(recordedSettings(programs, directory));
      programs
          .control(directory)
          .walSizes()
          .forEach((name, it) -> argv.add("--" + name + "=" + it));
      if (major >= FIRST_WITH_ORIGIN_LIMIT) {
        argv.add("--max_active_replication_origins=1000");
      }
      argv.addAll(List.of("-D", directory.toString(), PgConnection.MAINTENANCE_DATABASE));
      for (var signal : PgStart.signals(directory)) {
        Files.deleteIfExists(signal);
      }
      if (programs.command(directory, argv).runToSuccess(PostgresHost.LOCAL_WORK)
          instanceof Outcome.Failed(var reason)) {
        throw new StepFailure(
            "could not prepare the old data in %s: %s".formatted(directory, reason));
      }
    }
  }

  private String dropObsoleteSlots() {
    var names =
        new MemberSlotsFile(host.resources().guardian().controlDir()).obsoleteInReplacedData();
    return "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_type = 'physical' AND slot_name = ANY (string_to_array('%s', ','))\n"
        .formatted(String.join(",", names));
  }

  /** Other values would change the data, for example by discarding the commit timestamps. */
  private static List<String> recordedSettings(Programs programs, Path directory) {
    return SETTING
        .matcher(programs.run(directory, "pg_controldata", List.of(directory.toString())))
        .results()
        .map(it -> "--%s=%s".formatted(it.group(1).replace("xact", "transaction"), it.group(2)))
        .toList();
  }
}
