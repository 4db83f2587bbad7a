package dev.matriarch.backup.recovery;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.RestoredFiles;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Stores the leader's configuration in the repository after each change, and every minute as a sign
 * that the cluster is alive. Used only by the supervisor; no method blocks.
 */
public final class ConfigurationBackup {
  private record Subject(
      String stanza,
      int timeline,
      Optional<String> began,
      Map<String, Object> config,
      boolean hasDynamicHba) {}

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck upload;

  public ConfigurationBackup(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    upload = RepeatedCheck.ofArchive("store the configuration", Duration.ofMinutes(1), problems);
  }

  /** Waits until the report shows a stanza for this data; other problems are reported there. */
  public void look(NodeState node, Optional<BackupReport> report, Duration now) {
    var settings = node.dynamic().backup();
    var repository = report.flatMap(BackupReport::repository).filter(it -> it.error().isEmpty());
    if (settings.isEmpty() || repository.isEmpty() || node.record().isEmpty()) {
      upload.cancel();
    } else if (node.servesAsLeader()) {
      var record = node.record().get();
      var timeline = node.postgres().primary().orElseThrow().timeline();
      var began =
          record.history().reversed().stream()
              .filter(it -> it.timeline() == timeline)
              .findFirst()
              .flatMap(HistoryEntry::at);
      var subject =
          new Subject(
              settings.get().stanza(),
              timeline,
              began,
              record.config(),
              !node.dynamic().pgHba().isEmpty());
      upload.find(subject, now, () -> store(subject));
    }
    problems.report(ConditionCode.BACKUP_PROBLEM, "stored configuration", upload.finding());
  }

  public void close() {
    upload.cancel();
  }

  private Optional<String> store(Subject subject) {
    try {
      var own = host.settings();
      var files = ConfLocation.of(own);
      var hba =
          own.pgHba().isEmpty() && !subject.hasDynamicHba()
              ? text(files.directory().resolve("pg_hba.conf")).lines().toList()
              : own.pgHba();

      // Clients may require TLS, wherever it is turned on.
      var parameters = new TreeMap<>(own.parameters());
      for (var file : files.files()) {
        Optional.ofNullable(RestoredFiles.parameters(text(file)).get("ssl"))
            .filter(it -> Quantity.truth(it).orElse(false))
            .ifPresent(it -> parameters.putIfAbsent("ssl", it));
      }

      new StoredConfiguration(
              host.agent().scope(),
              began(subject).toEpochMilli(),
              subject.config(),
              parameters,
              hba,
              host.agent().cluster().members().values().stream().map(Endpoint::host).toList(),
              own.superuser().username(),
              own.replication().username(),
              own.rewind().map(it -> it.username()).orElse(""),
              own.port(),
              own.useUnixSocket() && own.superuser().password().isEmpty())
          .store(new PgBackRest(host, subject.stanza()), subject.timeline());
      return Optional.empty();
    } catch (IOException | RuntimeException e) {
      return Optional.of(
          "could not store the dynamic configuration in the backup repository: "
              + StepFailure.reason(e));
    }
  }

  private static String text(Path file) throws IOException {
    return Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
  }

  private Instant began(Subject subject) {
    var history = host.dataDir().resolve("pg_wal").resolve(WalName.history(subject.timeline()));
    return subject
        .began()
        .flatMap(ScheduledTime::instant)
        .orElseGet(() -> Instant.ofEpochMilli(history.toFile().lastModified()));
  }
}
