package dev.matriarch.postgres;

import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.sync.IncarnationName;
import java.util.Optional;

/** How the local standby connects to its upstream: connection string, name and slot. */
public record UpstreamConnection(PostgresHost host) {
  PgConf.ServerRole role(
      DynamicSettings dynamic, Optional<Upstream> upstream, String applicationName) {
    return upstream
        .<PgConf.ServerRole>map(it ->
            new PgConf.ServerRole.StandbyOf(
                Optional.of(conninfo(it, applicationName)).filter(_ -> it.streams()),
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

  /**
   * Connects under the plain member name, for a stream that is not meant to acknowledge commits.
   */
  public Conninfo plainConninfo(Upstream upstream) {
    return conninfo(upstream, host.agent().name().value());
  }

  private Conninfo conninfo(Upstream upstream, String applicationName) {
    var name =
        upstream.source().isPresent()
            ? StandbyCluster.applicationName(host.agent().name(), host.agent().scope())
            : applicationName;
    var conninfo =
        Conninfo.of(
            upstream.postgres(),
            host.settings().replication(),
            name,
            host.settings().pgpass(),
            Conninfo.STREAM);
    return upstream.source().map(it -> conninfo.toPrimaryAmong(it.hosts())).orElse(conninfo);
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
