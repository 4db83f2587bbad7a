package dev.matriarch.postgres;

import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.ServiceFile;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.InstanceStatus.UpstreamSetting;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.SyncMode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the name under which the local standby confirms commits in the {@link ServiceFile}, out of
 * the data directory. Only a postmaster that cannot read that file gets the name in {@code
 * primary_conninfo}.
 */
public record StandbyIdentity(PostgresHost host) {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyIdentity.class);

  /** Where the running postmaster finds the name. */
  public enum Place {
    SERVICE_FILE,
    DATA_DIRECTORY
  }

  /** Writes the file for a new postmaster, and returns its variables; none if that fails. */
  Map<String, String> environment(Tools tools) {
    try {
      requireReadable(tools);
    } catch (IOException e) {
      LOG.warn("could not provide the service file {}: {}", file().file(), e.toString());
      return Map.of();
    }
    try {
      file().copyOwnOf(tools.user(), System.getenv());
    } catch (IOException e) {
      LOG.warn(
          "could not copy the connection services of {}: {}", tools.user().name(), e.toString());
    }
    return file().environment();
  }

  /** The connection string for the running postmaster, or else for the one that is started next. */
  Conninfo placed(Tools tools, Conninfo conninfo) {
    try {
      var running = RunningPostmaster.find(host.dataDir());
      if (running.isEmpty()) {
        requireReadable(tools);
      } else if (file().isReadBy(running.get().process())) {
        file().define(names());
      } else {
        return conninfo;
      }
      return names().contains(conninfo.applicationName()) ? conninfo.byService() : conninfo;
    } catch (IOException _) {
      return conninfo; // reported by maintain, which fails too
    }
  }

  /**
   * Updates the file, and moves the name to where the running postmaster finds it. An operator may
   * have started that without the variable.
   *
   * @param observed the server's setting, if it is a standby that answers
   * @return empty if no postmaster is running
   */
  public Optional<Place> maintain(Tools tools, Optional<UpstreamSetting> observed)
      throws IOException {
    var running = RunningPostmaster.find(host.dataDir());
    if (running.isEmpty()) {
      return Optional.empty();
    }
    var byService = file().isReadBy(running.get().process());
    if (byService) {
      file().define(names());
    }
    // An agent may have died between the change and the reload.
    var isStranded =
        !byService
            && observed.filter(UpstreamSetting::usesService).isPresent()
            && conf(tools).hasNameInline(names());
    if (move(tools, byService) || isStranded) {
      var _ = new PgReload(host.dataDir()).run();
    }
    if (byService) {
      file().copyOwnOf(tools.user(), System.getenv());
    }
    return Optional.of(byService ? Place.SERVICE_FILE : Place.DATA_DIRECTORY);
  }

  /**
   * Lets an operator restart the running standby with {@code pg_ctl} while there is no agent. The
   * server is not reloaded, so its stream continues.
   */
  public void leaveToOperator(Tools tools) throws IOException {
    if (RunningPostmaster.find(host.dataDir()).isPresent()) {
      var _ = move(tools, false);
    }
  }

  /** Undoes {@link #leaveToOperator}, because a reload of that form would end the stream. */
  void beforeReload(Tools tools) {
    try {
      if (conf(tools).hasNameInline(names())) {
        var _ = maintain(tools, Optional.empty());
      }
    } catch (IOException e) {
      LOG.debug("could not move the standby's name: {}", e.toString()); // the next check reports it
    }
  }

  /** Another member's name, as in a copy of its data, is never made usable. */
  private boolean move(Tools tools, boolean byService) throws IOException {
    return switch (conf(tools).moveName(names(), byService)) {
      case PgConf.Result.Written(var changed) -> changed;
      case PgConf.Result.NotWritten(var reason) -> throw new IOException(reason);
    };
  }

  private void requireReadable(Tools tools) throws IOException {
    file().define(names());
    if (!file().isReadableFor(tools.user())) {
      throw new IOException(
          "user %s cannot enter %s".formatted(tools.user().name(), host.agentDir()));
    }
  }

  /** All that this data may stream under, so that a change of the upstream writes no file. */
  private List<String> names() throws IOException {
    var self = host.agent().name();
    var number = host.incarnationFile().read().report();
    if (number.isEmpty()) {
      throw new IOException("could not read the ID of the data directory");
    }
    return Stream.of(
            self.value(),
            IncarnationName.ofStandby(self, SyncMode.QUORUM, number),
            IncarnationName.unconfirming(self),
            StandbyCluster.applicationName(self, host.agent().scope()))
        .distinct()
        .filter(ServiceFile::canHold)
        .toList();
  }

  private PgConf conf(Tools tools) {
    return new PgConf(ConfLocation.of(host.settings()), tools.binaries().version());
  }

  private ServiceFile file() {
    return new ServiceFile(host.agentDir().resolve(ServiceFile.NAME), host.dataDir());
  }
}
