package dev.matriarch.actors;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Observations of PostgreSQL, and a cluster record that fits them. */
public final class Samples {
  public static final String ID = "7000000000000000001";
  public static final int TIMELINE = 3;
  private static final NodeId OTHER = new NodeId("b");

  private Samples() {}

  public static Seen standby() {
    var at = Optional.of(new Lsn(9));
    var role =
        new InstanceStatus.Standby(
            TIMELINE,
            at,
            at,
            Optional.empty(),
            false,
            InstanceStatus.UpstreamSetting.of("host=10.0.0.2"),
            Optional.empty());
    return new Seen.Up(
        new InstanceStatus(ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), List.of()),
        false);
  }

  public static ClusterRecord record(int timeline) {
    return new ClusterRecord(
        5,
        Optional.of(OTHER),
        Optional.of(OTHER),
        timeline,
        new VoterSet(new TreeMap<>()),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        Optional.of(ID),
        Map.of());
  }
}
