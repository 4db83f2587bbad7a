package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Network;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Patroni and Matriarch members in one cluster. */
@Tag("patroni")
class TakeoverTest {
  @Test
  void eachKindLeadsTheOthersFollowAndNothingIsLost() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    assumeTrue(PatroniMember.isPossible(), "there is no Patroni here: apt-get install patroni");

    assertThat(TakeoverRun.run(System.out::println)).isEmpty();
  }
}
