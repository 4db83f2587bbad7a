package dev.matriarch.postgres;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.conf.HostAddress;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.UpstreamSettingText;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.sync.IncarnationName;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;

/** How the local standby connects to its upstream: connection string, name and slot. */
public record UpstreamConnection(PostgresHost host) {
  PgConf.ServerRole role(
      Tools tools, DynamicSettings dynamic, Optional<Upstream> upstream, String applicationName) {
    var identity = new StandbyIdentity(host);
    // The end of kept WAL is promised as the last position that this member has confirmed.
    var name =
        host.keptWal().mayExist()
            ? IncarnationName.unconfirming(host.agent().name())
            : applicationName;
    return upstream
        .<PgConf.ServerRole>map(it ->
            new PgConf.ServerRole.StandbyOf(
                it.streams()
                    ? Optional.of(identity.placed(tools, conninfo(dynamic, it, name)))
                    : Optional.empty(),
                slot(dynamic, it).filter(_ -> it.streams()),
                it.limit()))
        .orElseGet(PgConf.ServerRole.Fenced::new);
  }

  /** The slot through which this member streams from {@code upstream}. */
  private Optional<String> slot(DynamicSettings dynamic, Upstream upstream) {
    return upstream
        .source()
        .map(StandbyCluster::slot)
        .orElseGet(
            () -> Optional.of(SlotNames.of(host.agent().name())).filter(_ -> dynamic.useSlots()));
  }

  /** Connects under a name that confirms no commits, and so may be in the data directory. */
  public Conninfo plainConninfo(DynamicSettings dynamic, Upstream upstream) {
    return conninfo(dynamic, upstream, IncarnationName.unconfirming(host.agent().name()));
  }

  /**
   * Gives a running standby's stream the role's TLS options, once a login with them has succeeded.
   * The upstream and the application name stay, and so does a fence that was set meanwhile.
   *
   * @param current as the server has it, with one member's address
   */
  public Outcome applyTls(InstanceStatus.UpstreamSetting current, Credentials replication) {
    var server = current.endpoint().orElseThrow();
    var login = new LibpqLogin(host);
    var wanted =
        Conninfo.of(
                server,
                login.unlocked(replication),
                current.applicationName().orElseThrow(),
                host.settings().pgpass(),
                Conninfo.STREAM)
            .resolved();
    if (UpstreamSettingText.tlsOptions(wanted.format())
        .equals(UpstreamSettingText.tlsOptions(current.conninfo()))) {
      return new Outcome.Done("unchanged");
    }
    var failure = login.failure(server, replication);
    if (failure.isPresent()) {
      return new Outcome.Failed(failure.get());
    }
    if (PgPass.write(host.settings()) instanceof Outcome.Failed failed) {
      return failed;
    }
    return host.withTools(tools ->
        switch (new PgConf(ConfLocation.of(host.settings()), tools.binaries().version())
            .replaceUpstream(
                current.conninfo(), current.usesService() ? wanted.byService() : wanted)) {
          case PgConf.Result.NotWritten(var reason) -> new Outcome.Failed(reason);
          case PgConf.Result.Written(var changed) ->
              changed
                  ? new PgReload(host.dataDir()).run()
                  : new Outcome.Failed(
                      "primary_conninfo was not set by the agent, and changes with the next"
                          + " restart");
        });
  }

  /**
   * Replaces a running standby's {@link HostAddress} if the name no longer has it. That ends the
   * stream, and a name may rotate among addresses. So one that works stays, unless it has become
   * that of another member, as when containers are recreated.
   */
  public void updateAddress(InstanceStatus.Standby standby, Collection<Endpoint> members)
      throws IOException {
    var conninfo = standby.upstream().conninfo();
    var server = standby.upstream().endpoint().filter(members::contains);
    var old = server.map(_ -> UpstreamSettingText.parse(conninfo).get(HostAddress.KEYWORD));
    if (old.isEmpty()) {
      return;
    }
    var name = server.orElseThrow().host();
    var current = HostAddress.all(name);
    if (current.isEmpty()
        || current.contains(old.get())
        || (standby.isStreaming()
            && members.stream()
                .filter(it -> it.port() == server.get().port() && !it.host().equals(name))
                .noneMatch(it -> HostAddress.all(it.host()).contains(old.get())))) {
      return;
    }
    var next = HostAddress.replaced(conninfo, old.get(), HostAddress.of(name));
    var outcome =
        host.withTools(tools ->
            switch (new PgConf(ConfLocation.of(host.settings()), tools.binaries().version())
                .replaceUpstream(conninfo, next)) {
              case PgConf.Result.NotWritten(var reason) -> new Outcome.Failed(reason);
              case PgConf.Result.Written(var changed) ->
                  changed ? new PgReload(host.dataDir()).run() : new Outcome.Done("unchanged");
            });
    if (outcome instanceof Outcome.Failed(var reason)) {
      throw new IOException(reason);
    }
  }

  private Conninfo conninfo(DynamicSettings dynamic, Upstream upstream, String applicationName) {
    var name =
        upstream
            .source()
            .map(it -> it.nameOf(host.agent().name(), host.agent().scope()))
            .orElse(applicationName);
    var conninfo =
        Conninfo.of(
            upstream.postgres(),
            new LibpqLogin(host).unlocked(upstream.logins(host.agent(), dynamic).replication()),
            name,
            host.settings().pgpass(),
            Conninfo.STREAM);
    return upstream
        .source()
        .map(it -> conninfo.toPrimaryAmong(it.hosts()))
        .orElseGet(conninfo::resolved);
  }

  /**
   * In synchronous mode the name includes the data directory's ID, so that acknowledgments count
   * for this copy of the data and not for a later one on the same node.
   */
  String applicationName(DynamicSettings dynamic) {
    var number =
        host.incarnationFile().read() instanceof IncarnationFile.Reading.Found(var found)
            ? Optional.of(found)
            : Optional.<Long>empty();
    return IncarnationName.ofStandby(host.agent().name(), dynamic.synchronous().mode(), number);
  }
}
