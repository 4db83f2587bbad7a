package dev.matriarch.backup.repository;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps {@code pgbackrest.conf} in the agent's directory in line with {@code backup.repository}.
 * {@code matriarch install} makes it pgBackRest's configuration.
 */
public final class PgBackRestFile {
  /** For a failed write, and for changes of the operator's options. */
  private static final Duration EVERY = Duration.ofSeconds(5);

  private static final String SUBJECT = "pgbackrest.conf";

  private record Source(DynamicSettings dynamic, PostgresSettings own, boolean isOfRecord) {}

  private final PostgresHost host;
  private final Problems problems;
  private final Latest<Optional<Source>> written = new Latest<>(Optional.empty());
  private final RepeatedCheck writes;

  public PgBackRestFile(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    writes = new RepeatedCheck("write " + SUBJECT, EVERY, problems);
  }

  public static Path path(AgentSettings settings) {
    return settings.cluster().dataDir().resolve(SUBJECT);
  }

  /** Does not block. Without a repository the file stays, so that the backups can still be read. */
  public void look(NodeState node, Duration now) {
    if (node.dynamic().backup().flatMap(BackupSettings::repository).isEmpty()) {
      problems.report(SUBJECT, Optional.empty());
      writes.suspend(now);
      return;
    }
    var source = new Source(node.dynamic(), host.settings(), node.record().isPresent());
    writes.run(source, now, () -> write(source));
  }

  /** The repository that the file is known to name. */
  public Optional<BackupSettings.Repository> repository() {
    return written.get().flatMap(it -> it.dynamic().backup()).flatMap(BackupSettings::repository);
  }

  private void write(Source source) {
    var path = path(host.agent());
    try {
      var text =
          text(source.dynamic(), source.own())
              + Tuning.sections(
                  source.dynamic().backup().orElseThrow().stanza(),
                  BackupKey.allIncluded(),
                  Runtime.getRuntime().availableProcessors());
      // Until the record is read, the values are those of bootstrap.dcs, which may be outdated.
      if (Files.notExists(path) || (source.isOfRecord() && !Files.readString(path).equals(text))) {
        AtomicWriter.at(path).ownedBy(OsUser.of(host.dataDir()).fileOwner()).replace(text);
      }
      written.set(Optional.of(source));
      problems.report(SUBJECT, Optional.empty());
    } catch (IOException | IllegalStateException e) {
      problems.report(
          ConditionCode.BACKUP_PROBLEM,
          SUBJECT,
          Optional.of("could not write %s: %s".formatted(path, e)));
    }
  }

  /** Requires a repository. */
  static String text(DynamicSettings dynamic, PostgresSettings own) {
    var backup = dynamic.backup().orElseThrow();
    var repository = backup.repository().orElseThrow();
    var lines =
        new ArrayList<>(
            List.of(
                "# Written by Matriarch. Put your own options into /etc/pgbackrest/conf.d.",
                "[global]",
                "repo1-path=" + repository.path(),
                "repo1-retention-full=" + repository.retention(),
                "start-fast=y"));
    if (repository.isEncrypted()) {
      // Without the key, pgBackRest then refuses every command.
      lines.add("repo1-cipher-type=aes-256-cbc");
    }
    repository.bucket().ifPresent(it -> lines.addAll(options(it)));
    lines.addAll(
        List.of(
            "",
            "[" + backup.stanza() + "]",
            "pg1-path=" + own.dataDir(),
            "pg1-port=" + own.port(),
            "pg1-user=" + own.superuser().username()));
    var sockets =
        EffectiveParameters.of(dynamic, own, "").getOrDefault("unix_socket_directories", "");
    Stream.of(sockets.split(",", -1))
        .map(String::strip)
        .filter(it -> it.matches("/.*"))
        .findFirst()
        .ifPresent(it -> lines.add("pg1-socket-path=" + it));
    return String.join("\n", lines) + "\n";
  }

  public static List<String> options(BackupSettings.Bucket bucket) {
    // A wildcard certificate does not cover a bucket name with dots.
    var isInPath = bucket.endpoint().isPresent() || bucket.name().contains(".");
    return List.of(
        "repo1-type=s3",
        "repo1-s3-bucket=" + bucket.name(),
        "repo1-s3-region=" + bucket.region(),
        "repo1-s3-endpoint="
            + bucket.endpoint().orElseGet(() -> "s3.%s.amazonaws.com".formatted(bucket.region())),
        "repo1-s3-uri-style=" + (isInPath ? "path" : "host"));
  }
}
