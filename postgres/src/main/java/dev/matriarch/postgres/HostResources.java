package dev.matriarch.postgres;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.conf.MemberAddresses;
import dev.matriarch.postgres.conf.RepositoryFeed;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.SlotFiles;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.guardian.GuardianHome;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.sync.SyncSettingWriter;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.settings.Collations;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * The long-lived objects that all operations on the local PostgreSQL share.
 *
 * @param mark marks the data directory as incomplete
 * @param numbers reserves timeline IDs for a promotion
 * @param syncSetting writes {@code synchronous_standby_names}
 * @param generation the data generation in the newest local cluster record
 * @param feed present while the standby needs the backup repository
 * @param revision of the files that the current operation writes; see {@link LoadedFiles}
 * @param isStandbyLeader this member holds the lease of a standby cluster
 * @param repositoryWasRead a command has read the backup repository, and may have found what the
 *     leader's report does not show yet
 * @param restoredCopy the condition for the copy of a restore
 * @param bootstrapActivity how far the recovery of a new cluster from a backup is
 * @param restoreTests what the member publishes about them
 * @param collations how this host sorts text, compared with the last leader
 */
public record HostResources(
    GuardianHome guardian,
    RebuildMark mark,
    TimelineNumbers numbers,
    PostgresInstallation tools,
    SyncSettingWriter syncSetting,
    MemberAddresses members,
    SlotFiles slotFiles,
    Latest<Optional<Generation>> generation,
    Latest<Optional<RepositoryFeed>> feed,
    AtomicLong revision,
    AtomicBoolean isStandbyLeader,
    AtomicBoolean repositoryWasRead,
    Latest<Optional<Condition>> restoredCopy,
    Latest<Optional<String>> bootstrapActivity,
    AtomicReference<RestoreTestReport> restoreTests,
    AtomicReference<Collations> collations) {
  public Collations currentCollations() {
    return Objects.requireNonNull(collations.get());
  }

  /**
   * Creates the resources of an agent.
   *
   * @param source see {@link PostgresHost}
   */
  public static HostResources of(Supplier<AgentSettings> source, Path guardianProgram) {
    var control = AgentDirectory.control(source.get().cluster().dataDir());
    var settings = source.get().postgresql().orElseThrow();
    var tools = new PostgresInstallation(settings);
    return new HostResources(
        new GuardianHome(guardianProgram, control, settings.dataDir()),
        new RebuildMark(control),
        new TimelineNumbers(settings.dataDir(), control),
        tools,
        new SyncSettingWriter(() -> source.get().postgresql().orElseThrow(), tools, control),
        new MemberAddresses(source.get().otherHosts().values()),
        new SlotFiles(settings.dataDir()),
        new Latest<>(Optional.empty()),
        new Latest<>(Optional.empty()),
        new AtomicLong(),
        new AtomicBoolean(),
        new AtomicBoolean(),
        new Latest<>(Optional.empty()),
        new Latest<>(Optional.empty()),
        new AtomicReference<>(RestoreTestReport.NONE),
        new AtomicReference<>(Collations.UNKNOWN));
  }
}
