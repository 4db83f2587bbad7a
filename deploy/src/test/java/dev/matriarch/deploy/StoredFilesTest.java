package dev.matriarch.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.actors.etcd.LeavingFile;
import dev.matriarch.actors.event.Event;
import dev.matriarch.app.setup.adoption.AdoptionFile;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.backup.repository.StoredConfiguration;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.password.RotationFile;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.source.MemberListFile;
import dev.matriarch.config.source.TlsRequirementFile;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.postgres.conf.HostSizing;
import dev.matriarch.postgres.data.FillPeriod;
import dev.matriarch.postgres.data.OwnDirectories;
import dev.matriarch.postgres.data.Volumes;
import dev.matriarch.postgres.file.ArchiveGapFile;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.file.PromotionFile;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.ScheduledRestartFile;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.wal.ArchivedRanges;
import dev.matriarch.postgres.wal.BacklogStart;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The files that releases have stored can still be read. Each fixture has sample values, in the
 * format of the release that its directory names.
 */
class StoredFilesTest {
  private static final NodeId NODE = new NodeId("node1");
  private static final String SUFFIX = ".20260102T030405.replaced";
  private static final String SEGMENT = "000000010000000000000003";
  private static final String PERIOD =
      "from=2026-01-02T03:04:05.123456789Z, until=2026-01-02T03:05:06.123456789Z";

  @TempDir Path dir;

  /** What the agent has read, and a part of its text. */
  private record Reading(Object value, String expected) {}

  static List<Path> fixtures() throws IOException {
    try (var files = Files.walk(Path.of("src/test/resources/stored"))) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("fixtures")
  void aFileOfAnyReleaseIsRead(Path fixture) throws Exception {
    var name = String.valueOf(fixture.getFileName());

    var reading = read(name, Files.copy(fixture, dir.resolve(name)));

    assertThat(reading.value()).asString().contains(reading.expected());
  }

  private Reading read(String name, Path file) throws Exception {
    return switch (name) {
      case "voter.json" -> new Reading(voterState(file), "7312345678901234567");
      case "members.json" -> new Reading(new MemberListFile(dir, "main").read(), "10.0.0.1");
      case "left-store" -> new Reading(new LeavingFile(dir).read(), "10.0.0.1");
      case "passwords.json" -> new Reading(RotationFile.in(dir).read(), "REPLICATION");
      case "certificates.json" -> new Reading(new CertificateStore(dir).get(), "node1");
      case "operators.json" ->
          new Reading(new CertificateStore(dir).operators().all(), "commonName");
      case "events.jsonl" ->
          new Reading(Event.parse(new ObjectMapper().readTree(file.toFile())), "failover");
      case "adoption.json" -> new Reading(adoption(), "10.0.0.1");
      case "00000001.matriarch" ->
          new Reading(storedConfiguration(file), "synchronous_mode=quorum");
      case "matriarch.incarnation" ->
          new Reading(new IncarnationFile(dir, NODE).read().report(), "[42]");
      case "matriarch.generation" -> new Reading(new GenerationFile(dir).read(), "42");
      case "matriarch.promoted" -> new Reading(new PromotionFile(dir, NODE).read(), "[42]");
      case "rebuild" -> new Reading(new RebuildMark(dir).isOf(RebuildMark.Work.REWIND), "true");
      case "reserved-timelines" -> new Reading(reservedTimelines(), "[2]");
      case "own-directories" -> new Reading(ownDirectories(), SUFFIX);
      case "member-slots" -> new Reading(new MemberSlotsFile(dir).names(), "node2");
      case "scheduled-restart" -> new Reading(new ScheduledRestartFile(dir).read(), "PRIMARY");
      case "archive-gap" -> new Reading(new ArchiveGapFile(dir).gaps(), SEGMENT);
      case "archived-wal" ->
          new Reading(
              new ArchivedRanges(dir, new WalOrigin("7312345678901234567", 1)).read(), SEGMENT);
      case "restore" -> step(file, "protocol.restore.RestoreState", SUFFIX);
      case "restore-wal" -> step(file, "backup.restore.RequiredWal", SUFFIX);
      case "restore-test" -> step(file, "protocol.restore.RestorePlan", SUFFIX);
      case "restore-test-result" ->
          step(file, "protocol.status.backup.RestoreTestReport$Result", "node1");
      case "restore-test-unfinished" ->
          step(file, "protocol.status.backup.RestoreTestReport$Canceled", "node1");
      case "dump" -> step(file, "backup.restore.DumpState", SUFFIX);
      case "upgrade" -> step(file, "protocol.upgrade.UpgradeState", SUFFIX);
      case "upgrade-prepared" -> step(file, "upgrade.UpgradedDataSwitch$Stored", SUFFIX);
      case "pgbouncer-hold" ->
          new Reading(
              call(create("routing.pgbouncer.HoldFile", file, file), "read"),
              "hold=42, deadline=PT24H, commands=[RESUME]");
      case "half-copy" -> new Reading(call(FillPeriod.ofClone(dir), "read"), PERIOD);
      case "restore-period" -> new Reading(call(FillPeriod.ofRestore(dir), "read"), PERIOD);
      case "data-volume" -> volume("DATA", "data");
      case "wal-volume" -> volume("WAL", "wal");
      case "tablespace-volume" -> volume("TABLESPACE", "space");
      case "started-with" ->
          new Reading(
              ParameterText.read(file),
              "{huge_pages=try, shared_buffers=128MB, shared_preload_libraries=}");
      case "host-size" ->
          new Reading(hostSize(file), "memory=7936, limit=4096, sharedMemory=64, walVolume=102400");
      case "backlog-start" -> new Reading(backlogStart(), SEGMENT);
      case "unarchived-wal" ->
          new Reading(unarchivedWal(file), "systemIdentifier=7312345678901234567, generation=42");
      case "replaced-slots" ->
          new Reading(new MemberSlotsFile(dir).obsoleteInReplacedData(), "[node2, node3]");
      case "restapi-tls" -> new Reading(new TlsRequirementFile(dir).read(true), "false");
      case "paused-for-restart" -> new Reading(Files.exists(pauseMarker()), "true");
      default -> throw new AssertionError("no reader for " + name);
    };
  }

  /** By name, because some of the types are not public. */
  private static Reading step(Path file, String type, String expected) throws Exception {
    return new Reading(
        new StepFile<>(file, Class.forName("dev.matriarch." + type)).read(), expected);
  }

  private static Object voterState(Path file) throws IOException {
    try (var state = StateFile.open(new FileDisk(), file, "main", NODE)) {
      return state.stored();
    }
  }

  private static Object storedConfiguration(Path file) throws Exception {
    var read = StoredConfiguration.class.getDeclaredMethod("read", Path.class);
    read.setAccessible(true);
    return read.invoke(null, file);
  }

  private static Object create(String type, @Nullable Object... arguments) throws Exception {
    var constructor = Class.forName("dev.matriarch." + type).getDeclaredConstructors()[0];
    constructor.setAccessible(true);
    return constructor.newInstance(arguments);
  }

  private static Object call(Object reader, String name) throws Exception {
    var method = reader.getClass().getDeclaredMethod(name);
    method.setAccessible(true);
    return method.invoke(reader);
  }

  private AgentSettings settings() throws IOException {
    var text =
        Files.readString(Path.of("../config/src/test/resources/good/minimal.yml"))
                .replace("cluster:\n", "cluster:\n  data_dir: %s\n".formatted(dir))
            + "bootstrap: {system_identifier: '7312345678901234567'}\n";
    return ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings();
  }

  private Object adoption() throws IOException {
    return AdoptionFile.in(new MemberFolder(dir), settings());
  }

  private Reading volume(String kind, String directory) throws Exception {
    var kinds = Class.forName(Volumes.class.getName() + "$Kind");
    var constant = kinds.getField(kind);
    var recorded = Volumes.class.getDeclaredMethod("recorded", kinds);
    constant.setAccessible(true);
    recorded.setAccessible(true);
    return new Reading(
        recorded.invoke(new Volumes(dir, dir), constant.get(null)),
        "/srv/sample/%s=/srv/sample}".formatted(directory));
  }

  private Object hostSize(Path file) throws IOException {
    Files.move(file, Files.createDirectory(dir.resolve("control")).resolve(file.getFileName()));
    return new HostSizing(settings(), DynamicSettings.builder().build()).size();
  }

  /** The note counts only for the data that it names, so that needs a control file. */
  private Object backlogStart() throws IOException {
    var control = ByteBuffer.allocate(512).order(ByteOrder.nativeOrder());
    control.putLong(7312345678901234567L).putInt(1300).putInt(48, 1);
    var checksum = new CRC32C();
    checksum.update(control.array(), 0, 288);
    control.putInt(288, (int) checksum.getValue());
    Files.write(
        Files.createDirectory(dir.resolve("global")).resolve("pg_control"), control.array());
    return new BacklogStart(dir, dir).read();
  }

  /** Only a directory that exists is read, so the sample's path is moved. */
  private Object unarchivedWal(Path file) throws IOException {
    Files.writeString(file, Files.readString(file).replace("/srv/sample", dir.toString()));
    Files.createDirectory(dir.resolve("data.unarchived-wal.7312345678901234567-2a"));
    return new UnarchivedWal(dir.resolve("data"), dir, dir).directories();
  }

  /** The file is empty, so its name is its whole format. */
  private Path pauseMarker() throws Exception {
    var restart = create("app.agent.AgentRestart", Optional.empty(), dir, null, null, null, null);
    var marker = restart.getClass().getDeclaredField("pauseMarker");
    marker.setAccessible(true);
    return (Path) marker.get(restart);
  }

  private Object reservedTimelines() throws IOException {
    Files.createFile(Files.createDirectory(dir.resolve("pg_wal")).resolve("00000002.history"));
    return new TimelineNumbers(dir, dir).clear();
  }

  private Object ownDirectories() throws IOException {
    var data = dir.resolve("data");
    Files.createDirectory(dir.resolve("data" + SUFFIX));
    return new OwnDirectories(data, dir).beside(data);
  }
}
