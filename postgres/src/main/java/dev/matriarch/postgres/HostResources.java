package dev.matriarch.postgres;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.conf.MemberAddresses;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.SlotFiles;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.guardian.GuardianHome;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.sync.SyncSettingWriter;
import dev.matriarch.protocol.record.Generation;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Where the guardian, the mark of a rebuild, the reserved timelines and the programs are, who sets
 * for whom commits wait, where the other members connect from, and which slot files are to change.
 *
 * @param generation of the newest record that is known here
 * @param reloadRequested an operator has requested a reload that PostgreSQL has not received yet
 */
public record HostResources(
    GuardianHome guardian,
    RebuildMark mark,
    TimelineNumbers numbers,
    PostgresInstallation tools,
    SyncSettingWriter synchrony,
    MemberAddresses members,
    SlotFiles slotFiles,
    Latest<Optional<Generation>> generation,
    AtomicBoolean reloadRequested) {
  /**
   * That of an agent.
   *
   * @param source see {@link PostgresHost}
   */
  public static HostResources of(Supplier<AgentSettings> source, Path guardianProgram) {
    var control = AgentDirectory.control(source.get().cluster().dataDir());
    var settings = source.get().postgresql().orElseThrow();
    var generation = new Latest<>(Optional.<Generation>empty());
    var tools = new PostgresInstallation(settings, () -> generation.get().map(Generation::major));
    return new HostResources(
        new GuardianHome(guardianProgram, control, settings.dataDir()),
        new RebuildMark(control),
        new TimelineNumbers(settings.dataDir(), control),
        tools,
        new SyncSettingWriter(() -> source.get().postgresql().orElseThrow(), tools, control),
        new MemberAddresses(source.get().otherHosts().values()),
        new SlotFiles(settings.dataDir()),
        generation,
        new AtomicBoolean());
  }
}
