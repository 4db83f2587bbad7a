package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncStep;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class SyncTextTest {
  private static final NodeId LEADER = new NodeId("n1");
  private static final SyncStep SETTLED = new SyncStep.Nothing("settled");

  private static String said(SyncSetting setting) {
    return SyncText.state(setting, LEADER, SyncMode.QUORUM, SETTLED);
  }

  private static SyncSetting on(int copies, String... nodes) {
    var members =
        Arrays.stream(nodes)
            .map(it -> new Incarnation(new NodeId(it), 1))
            .collect(Collectors.toSet());
    return new SyncSetting.Members(new SyncSet(members, copies), false);
  }

  @Test
  void theTextNamesTheSynchronousStandbys() {
    assertThat(said(new SyncSetting.Unset()))
        .isEqualTo(
            "no synchronous standby is available; commits are acknowledged without replication");
    assertThat(said(new SyncSetting.Held()))
        .isEqualTo("no synchronous standby is available; commits are blocked until one connects");
    assertThat(said(on(2, "n1", "n2"))).isEqualTo("synchronous standbys: n2");
    assertThat(said(on(3, "n1", "n2", "n3"))).isEqualTo("synchronous standbys: n2, n3");
    assertThat(said(on(2, "n1", "n2", "n3"))).isEqualTo("synchronous standbys: any 1 of n2, n3");
    assertThat(SyncText.state(new SyncSetting.Unset(), LEADER, SyncMode.OFF, SETTLED))
        .isEqualTo("replication is asynchronous: synchronous_mode is off");
  }

  @Test
  void lostRedundancyIsAWarning() {
    assertThat(SyncText.level(new SyncSetting.Unset(), SyncMode.QUORUM)).isEqualTo(Level.WARN);
    assertThat(SyncText.level(new SyncSetting.Held(), SyncMode.QUORUM)).isEqualTo(Level.WARN);
    assertThat(SyncText.level(on(2, "n1", "n2"), SyncMode.QUORUM)).isEqualTo(Level.INFO);
    assertThat(SyncText.level(new SyncSetting.Unset(), SyncMode.OFF)).isEqualTo(Level.INFO);
  }

  @Test
  void theTextGivesTheReasonWhyAChangeWaits() {
    assertThat(
            SyncText.state(
                on(2, "n1", "n2"), LEADER, SyncMode.PRIORITY, new SyncStep.Wait("n2 is silent")))
        .isEqualTo("synchronous standbys: n2 (n2 is silent)");
  }
}
