package dev.matriarch.protocol.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.StatusKey;
import org.junit.jupiter.api.Test;

class LeadershipsTest {
  @Test
  void aNewTimelineSkipsThoseInTheArchive() {
    var bench = new EtcdBench();
    var it = EtcdBench.standby(1, 100);
    var local =
        new LocalPostgres(
            true,
            it.hasData(),
            it.primaryOn(),
            it.position(),
            it.systemIdentifier(),
            it.priority(),
            it.lagMaxBytes(),
            it.replication(),
            it.guardedFor(),
            false,
            it.generation(),
            false,
            3,
            0,
            false);

    bench.untilLeads(bench.starts("a", local));

    assertThat(bench.store.keys().status().value().flatMap(StatusKey::timeline)).contains(4);
  }
}
