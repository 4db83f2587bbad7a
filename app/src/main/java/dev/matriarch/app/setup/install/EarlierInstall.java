package dev.matriarch.app.setup.install;

import static dev.matriarch.app.setup.folder.MemberFolder.CONFIGURATION;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.AgentState;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.section.EtcdSection;
import dev.matriarch.config.section.VoterFile;
import dev.matriarch.config.settings.AgentSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What a wrong or interrupted {@code install} has left in the way of a member's folder. All of it
 * is kept under another name. A member that has joined its cluster is never replaced.
 */
final class EarlierInstall {
  private final MemberFolder target;
  private final AgentState state;

  /** The installed files that differ from the folder's. */
  private final List<Path> differing;

  /** The voter state of another member, or of the one that is replaced. */
  private final Optional<VoterFile> voter;

  private final boolean isHostsOwn;

  /** The folder is the one that this host had until {@code hand-back}. */
  private final boolean wasHandedBack;

  /**
   * @param texts the files of the member with these settings, by their paths in {@code target}
   * @param isHostsOwn false for another directory than the service's: its member may be one of
   *     several, and get its own {@code cluster.data_dir} only afterward
   */
  EarlierInstall(
      MemberFolder target, Map<Path, String> texts, AgentSettings settings, boolean isHostsOwn) {
    this.target = target;
    state = AgentState.of(settings);
    differing = differing(texts);
    this.isHostsOwn = isHostsOwn;
    wasHandedBack =
        HostPlan.textOf(target.file(MemberFolder.HANDED_BACK))
            .equals(texts.get(target.file(CONFIGURATION)));
    voter =
        VoterFile.in(state.directory())
            .filter(it -> isReplaced() || !it.belongsTo(settings.scope(), settings.name()))
            .filter(it -> isHostsOwn || installed("name").equals(Optional.of(it.member())));
  }

  private static List<Path> differing(Map<Path, String> texts) {
    return texts.keySet().stream()
        .filter(it -> Files.exists(it) && !PrivateFiles.read(it).equals(texts.get(it)))
        .toList();
  }

  /** Whether an agent may be running as another member, or with other files. */
  boolean hasAgent() {
    return isReplaced() || voter.isPresent();
  }

  /** Whether an installed member gives way, with its keys for the backups. */
  boolean isReplaced() {
    return !differing.isEmpty() && Files.exists(target.file(CONFIGURATION));
  }

  /**
   * Adds to the plan.
   *
   * @throws CliFailure if the member in the way has joined a cluster, or this one was handed back
   */
  void prepare(HostPlan plan) {
    if (wasHandedBack) {
      throw new CliFailure(
          "this member was handed back, and its data belongs to the distribution's service; nothing was changed. For a new cluster with that data, run `matriarch init --adopt`. If the data is no longer in use, move %s away, and repeat the command."
              .formatted(target.file(MemberFolder.HANDED_BACK)));
    }
    requireReplaceable();
    if (hasAgent() || !differing.isEmpty()) {
      plan.announce(
          (hasAgent() ? member() + " has never joined it, and" : "an unfinished installation")
              + " will be replaced. Its files are kept, with the time as a suffix.");
    }
  }

  private void requireReplaceable() {
    var votes = voter.isPresent() && state.hasJoined();
    if (!votes && !(isReplaced() && installedHasJoined())) {
      return;
    }
    var old = new ArrayList<String>();
    if (isReplaced()) {
      old.add(target.file(CONFIGURATION).toString());
    }
    voter.ifPresent(_ -> old.add(state.voterFile().toString()));
    if (voter.isEmpty() && Files.exists(state.ledger())) {
      old.add(state.ledger().toString());
    }
    throw new CliFailure(
        "this host is already %s; nothing was changed. Use --certificates to install only a new certificate. If that member has been removed or replaced, or was installed by mistake, stop its agent, move %s away, and repeat the command."
            .formatted(member(), String.join(" and ", old)));
  }

  private String member() {
    return "member %s of cluster %s"
        .formatted(
            voter.map(VoterFile::member).or(() -> installed("name")).orElse("(unnamed)"),
            voter.map(VoterFile::scope).or(() -> installed("scope")).orElse("(unnamed)"));
  }

  /** True in doubt. The file is not validated, because its TLS files may be half replaced. */
  private boolean installedHasJoined() {
    var dataDir = installed("postgresql.data_dir").map(Path::of);
    var usesEtcd = target.configuration().filter(EtcdSection::isInUse).isPresent();
    return installed("cluster.data_dir")
        .or(() -> dataDir.map(it -> it + ".matriarch"))
        .map(it -> new AgentState(Path.of(it), dataDir, usesEtcd).hasJoined())
        .orElse(true);
  }

  private Optional<String> installed(String key) {
    return target.configuration().flatMap(it -> it.textAt(key));
  }

  /** Makes way for these files, once the agent is stopped. Returns the copies to be written. */
  Map<Path, String> setAside(Map<Path, String> texts) {
    // It may have joined since the plan was made.
    requireReplaceable();
    if (voter.isPresent() || (isReplaced() && isHostsOwn && !state.hasJoined())) {
      state.moveIdentityAside();
    }
    return (isReplaced() ? differing(texts) : differing)
        .stream().collect(Collectors.toMap(AgentState::keptAs, PrivateFiles::read));
  }
}
