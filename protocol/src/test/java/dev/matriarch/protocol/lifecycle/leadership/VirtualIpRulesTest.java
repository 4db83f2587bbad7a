package dev.matriarch.protocol.lifecycle.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.client.AddressUse;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The simulator covers addresses that a member has from its start. */
class VirtualIpRulesTest {
  @Test
  void theClustersAddressIsUsedForAsLongAsItIsConfigured() {
    var node = new DrivenNode();
    var without = Samples.record(5, DrivenNode.A, 3);
    var with =
        new RecordChange.Configure(Map.of("virtual_ip", "192.0.2.9"), 5000, Optional.empty())
            .apply(without);
    node.leadsAsPrimary(without);
    assertThat(node.state.clients().address()).isEqualTo(new AddressUse.Unused());

    node.leads(with);
    node.decide();
    assertThat(node.state.clients().address()).isEqualTo(new AddressUse.Taken());
    assertThat(mayRelease(node)).isFalse();

    node.leads(without);
    node.decide();
    assertThat(node.state.clients().address()).isEqualTo(new AddressUse.Unused());
    assertThat(mayRelease(node)).isTrue();
  }

  @Test
  void aLeaderWithoutTheAddressLeaseDropsTheAddressOnlyWhenPostgresIsDown() {
    var node = new DrivenNode();
    node.leadsAsPrimary(
        new RecordChange.Configure(Map.of("virtual_ip", "192.0.2.9"), 5000, Optional.empty())
            .apply(Samples.record(5, DrivenNode.A, 3)));
    node.drain(NodeEffect.DropAddress.class);

    node.decide();
    assertThat(node.drain(NodeEffect.DropAddress.class)).as("sessions survive a stall").isEmpty();

    node.see(Samples.DOWN);
    assertThat(node.state.clients().address()).isEqualTo(new AddressUse.Taken());
    assertThat(node.drain(NodeEffect.DropAddress.class)).isNotEmpty();
  }

  private static boolean mayRelease(DrivenNode node) {
    return VirtualIpRules.areGone(node.turn());
  }
}
