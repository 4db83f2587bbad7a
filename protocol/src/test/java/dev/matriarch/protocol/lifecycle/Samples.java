package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Observations of PostgreSQL, and a cluster record that fits them. */
public final class Samples {
  public static final String ID = "7000000000000000001";
  public static final int TIMELINE = 3;
  public static final Seen DOWN = down(Instance.Shutdown.PRIMARY_UNCLEAN);
  private static final NodeId OTHER = new NodeId("b");

  private Samples() {}

  public static Seen down(Instance.Shutdown how) {
    return new Seen.Down(ID, new Position(TIMELINE, new Lsn(9)), how);
  }

  public static Seen primary(int timeline, Instant startedAt) {
    var role = new InstanceStatus.Primary(timeline, new Lsn(9), new Lsn(9));
    return new Seen.Up(
        new InstanceStatus(ID, 150_000, startedAt, role, List.of(), List.of(), List.of()), false);
  }

  public static ClusterRecord record(long term, NodeId leader, int timeline) {
    return new ClusterRecord(
        term,
        Optional.of(leader),
        Optional.of(leader),
        timeline,
        new VoterSet(new TreeMap<>()),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        Optional.of(ID),
        Map.of());
  }

  public static Seen primary() {
    return primary(TIMELINE, Instant.EPOCH);
  }

  public static Seen standby() {
    return standby("");
  }

  public static Seen standby(String conninfo) {
    return standby(TIMELINE, conninfo, Optional.empty());
  }

  public static Seen streaming(int timeline) {
    return streaming(timeline, Duration.ZERO);
  }

  static Seen streaming(int timeline, Duration silence) {
    var none = Optional.<Lsn>empty();
    return standby(
        timeline,
        "",
        Optional.of(
            new InstanceStatus.WalReceiver(
                2,
                "streaming",
                timeline,
                none,
                none,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(silence))));
  }

  private static Seen standby(
      int timeline, String conninfo, Optional<InstanceStatus.WalReceiver> receiver) {
    return up(
        new InstanceStatus.Standby(
            timeline,
            Optional.of(new Lsn(9)),
            Optional.of(new Lsn(8)),
            Optional.empty(),
            false,
            InstanceStatus.UpstreamSetting.of(conninfo),
            receiver));
  }

  /** The same server, with these files loaded. */
  public static Seen loaded(Seen seen, LoadedFiles files) {
    return new Seen.Up(((Seen.Up) seen).status().withLoaded(Optional.of(files)), false);
  }

  public static Seen up(InstanceStatus.Role role) {
    return new Seen.Up(
        new InstanceStatus(ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), List.of()),
        false);
  }

  public static ClusterRecord record(int timeline) {
    return record(5, OTHER, timeline);
  }

  /** A record of the built-in election, in quorum mode. */
  public static ClusterRecord quorumRecord(NodeId leader, SyncSet set) {
    return new ClusterRecord(
        5,
        Optional.of(leader),
        Optional.of(leader),
        TIMELINE,
        VoterSet.withUnknownStores(Set.of(DrivenNode.A, DrivenNode.B, DrivenNode.C)),
        Optional.empty(),
        Optional.of(set),
        List.of(),
        5_000,
        Optional.of(ID),
        Map.of("synchronous_mode", "quorum"));
  }
}
