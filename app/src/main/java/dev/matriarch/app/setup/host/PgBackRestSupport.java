package dev.matriarch.app.setup.host;

import dev.matriarch.backup.repository.InstalledPgBackRest;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.protocol.backup.PgBackRestVersion;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;

/** Whether this host's pgBackRest can work with a repository, and with its PostgreSQL. */
public record PgBackRestSupport(BackupSettings.Repository repository) {
  public static Optional<PgBackRestSupport> of(DynamicSettings dynamic) {
    return dynamic.backup().flatMap(BackupSettings::repository).map(PgBackRestSupport::new);
  }

  /**
   * For a member with PostgreSQL. A copy has no repository, but reads the original's.
   *
   * @param major the version of the cluster's data, if there is any yet
   */
  public static Optional<String> refusal(
      AgentSettings settings, DynamicSettings dynamic, Optional<Integer> major) {
    if (major.isPresent()) {
      return of(dynamic).flatMap(it -> it.refusalFor(major));
    }
    var support =
        settings.bootstrap().method() instanceof BootstrapMethod.FromBackup origin
            ? Optional.of(of(dynamic).orElse(new PgBackRestSupport(origin.repository())))
            : of(dynamic);
    return support.flatMap(
        it -> it.refusalWithoutData(settings.postgresql().orElseThrow().binDir()));
  }

  /** The member may get the data of any installed PostgreSQL, so the oldest one decides. */
  public Optional<String> refusalWithoutData(Optional<Path> binDir) {
    if (!(PgBinaries.find(binDir, Optional.empty())
        instanceof PgBinaries.Search.Found(var newest))) {
      return refusalFor(Optional.empty());
    }
    var major = newest.version().major();
    if (refusalFor(Optional.of(major)).isEmpty()) {
      return Optional.empty();
    }
    return refusalFor(
        IntStream.rangeClosed(ServerTraits.OLDEST, major)
            .mapToObj(Optional::of)
            .filter(it -> PgBinaries.find(binDir, it) instanceof PgBinaries.Search.Found)
            .findFirst()
            .orElse(Optional.of(major)));
  }

  private Optional<String> refusalFor(Optional<Integer> major) {
    return InstalledPgBackRest.refusal(Optional.empty(), repository, major);
  }

  /** What other hosts need beyond the oldest supported version. */
  public Optional<String> requirement() {
    return repository
        .bucket()
        .filter(it -> it.name().contains("."))
        .map(it ->
            "the bucket %s has a dot in its name, so each member needs pgBackRest %s or later."
                .formatted(it.name(), PgBackRestVersion.DOTTED_BUCKETS));
  }
}
