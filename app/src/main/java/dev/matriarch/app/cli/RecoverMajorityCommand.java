package dev.matriarch.app.cli;

import dev.matriarch.actors.event.Event;
import dev.matriarch.actors.event.EventRecorder;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveTags;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.file.FileInUseException;
import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.VoterState;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code recover-majority}: makes one survivor the only voter after a majority was lost
 * permanently.
 */
@Command(
    name = "recover-majority",
    description = {
      "Recover the cluster from this member after a majority of the members was lost permanently.",
      "Commits that this member lacks are lost; the command warns if the WAL archive has some."
          + " This member's agent must be stopped."
    })
public final class RecoverMajorityCommand extends ClusterCommand {

  @Option(
      names = "--show",
      description = "Only show this member's last known state; change nothing.")
  private boolean shows;

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "Confirm with the cluster name instead of being prompted.")
  private Optional<String> given = Optional.empty();

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "The reason for the recovery, which is stored in this member's events.")
  private String reason = "";

  @Override
  public Integer call() throws IOException {
    var settings = AgentFile.settingsIn(TargetCluster.agentFile(connection, spec));
    var path = AgentFile.voterFile(settings);
    if (!Files.exists(path)) {
      throw new CliFailure(
          "voter state file %s does not exist: this member has not joined a cluster"
              .formatted(path));
    }
    var directory = settings.cluster().dataDir();
    var owner = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).getName();
    if (!owner.equals(PostgresUser.NAME)
        && Files.getOwner(directory).getName().equals(PostgresUser.NAME)) {
      throw new CliFailure(
          "%1$s is owned by %2$s, but %3$s could replace it. If the agent runs as %2$s, first run `chown %2$s %4$s`."
              .formatted(path, owner, PostgresUser.NAME, directory));
    }
    if (!owner.equals(System.getProperty("user.name"))) {
      throw new CliFailure(
          "%s is owned by %s. Run the command as that user, for example with `sudo -u %s`."
              .formatted(path, owner, owner));
    }
    try (var store = StateFile.open(new FileDisk(), path, settings.scope(), settings.name())) {
      recover(settings, path, store);
      return 0;
    } catch (FileInUseException running) {
      throw new CliFailure(
          "the agent is running. Stop it first with `systemctl stop matriarch`, or stop its"
              + " container.");
    }
  }

  private void recover(AgentSettings settings, Path path, StateFile store) throws IOException {
    var survivor = store.stored().state();
    var hasData = settings.postgresql().flatMap(it -> PgVersion.majorOf(it.dataDir())).isPresent();
    var record =
        MajorityRecovery.usableRecord(survivor, hasData)
            .orElseThrow(() ->
                new CliFailure(
                    path
                        + " contains no cluster state. Recover from another member."
                        // The section may remain in the file of a cluster that has left etcd.
                        + settings
                            .store()
                            .flatMap(_ -> Request.RECOVER_MAJORITY.refusal(Backend.ETCD))
                            .map(it -> " According to the configuration, " + it)
                            .orElse("")));
    if (!shows) {
      CliFailure.ifRefused(Request.RECOVER_MAJORITY.refusal(Mode.of(record.config())));
    }
    show(out(), survivor, record);
    var dynamic = DynamicSettingsReader.read(record.config()).settings();
    if (hasData && !EffectiveTags.of(settings, dynamic).tags().mayLead()) {
      out()
          .println(
              ("Warning: %s cannot become the leader with its current configuration. Before you"
                      + " start its agent, remove recovery_min_apply_delay and the tags nofailover,"
                      + " nostream and failover_priority: 0 from its file.")
                  .formatted(settings.name()));
    }
    if (hasData && !record.followsSource()) {
      var dataDir = settings.postgresql().orElseThrow().dataDir();
      dynamic
          .backup()
          .flatMap(
              it -> new SurvivorArchive(settings.name().value(), dataDir, it.stanza()).warning())
          .ifPresent(out()::println);
    }
    if (settings.cluster().tls().isPresent()) {
      out()
          .println(
              "If this host was removed or replaced, install a new key and certificate first."
                  + " Otherwise the lost members reject it, and can elect a second primary.");
    }
    if (shows) {
      return;
    }
    var name =
        given.orElseGet(() ->
            new Prompt(out())
                .text("To continue without the other members, type the cluster name", "-"));
    if (!name.equals(settings.scope())) {
      throw new CliFailure(
          "Aborting, nothing was changed: the cluster name is " + settings.scope());
    }
    var kept = path.resolveSibling(path.getFileName() + "." + Instant.now().getEpochSecond());
    OwnedFile.sync(Files.copy(path, kept));
    store.save(
        store.stored().revision() + 1,
        MajorityRecovery.of(survivor, AddressBook.open(settings).known()));
    out()
        .println(
            ("Success: %s is the only voting member. Start its agent; the other members will follow"
                    + " it. The previous voter state file is saved as %s")
                .formatted(settings.name(), kept));
    recordEvent(settings);
  }

  private void recordEvent(AgentSettings settings) {
    var text = "recover-majority made %s the only voting member".formatted(settings.name());
    var user = System.getenv().getOrDefault("SUDO_USER", System.getProperty("user.name"));
    try {
      EventRecorder.recordOffline(
          settings,
          Event.of(Instant.now(), Event.Kind.REQUEST, Severity.WARNING, settings.name(), text)
              .with("user", user)
              .with("reason", reason));
    } catch (IOException e) {
      err().println("warning: could not add the recovery to this member's events: " + e);
    }
  }

  private static void show(PrintWriter out, VoterState survivor, ClusterRecord record) {
    var others = new TreeSet<>(record.voterNodes());
    others.remove(survivor.node());
    out.println(
        "Member: %s (system identifier %s)"
            .formatted(survivor.node(), record.systemIdentifier().orElse("not recorded")));
    out.println(
        "Last known leader: %s, on timeline %d"
            .formatted(record.elected().map(NodeId::value).orElse("none"), record.timeline()));
    out.println(
        "Last reported WAL position: "
            + survivor.reported().map(it -> it + ", at the last election").orElse("unknown"));
    out.println(
        "All commits that this member lacks are lost. They may exist on: "
            + others.stream().map(NodeId::value).collect(Collectors.joining(", ")));
    out.println(
        "If several members survived, recover from the one with the highest WAL position (see"
            + " `matriarch list`).");
  }
}
