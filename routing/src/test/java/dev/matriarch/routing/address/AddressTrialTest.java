package dev.matriarch.routing.address;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.ChildJvm;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two private network namespaces, which end with the trial. */
@Tag("clients")
class AddressTrialTest {
  private static final String NETWORK =
      """
      PATH=$PATH:/usr/sbin:/sbin
      mount -t tmpfs none /run
      ip netns add other
      ip link add own type veth peer name theirs netns other
      ip address add 192.0.2.1/24 dev own
      ip address add 2001:db8::1/64 dev own nodad
      ip address add 192.0.2.50/32 dev own valid_lft 3600 preferred_lft 0
      ip -n other address add 192.0.2.10/24 dev theirs
      ip -n other address add 2001:db8::10/64 dev theirs nodad
      ip link set own up
      ip -n other link set theirs up
      exec "$@"
      """;

  static final class Trials {
    private Trials() {}

    static void main(String[] addresses) throws IOException {
      for (var address : addresses) {
        System.out.println(new AddressTrial(address).refusal(true).orElse(address + " is usable"));
      }
    }
  }

  @Test
  void onlyAnUnusedAddressOfTheSubnetOrTheKeepersOwnIsUsable() {
    var output =
        ChildJvm.run(
            List.of("unshare", "--net", "--mount", "sh", "-ec", NETWORK, "sh"),
            Trials.class,
            Map.of(),
            List.of(
                "192.0.2.100",
                "192.0.2.50",
                "198.51.100.1",
                "192.0.2.1",
                "192.0.2.10",
                "2001:db8::10"));
    assertThat(output)
        .contains(
            "192.0.2.100 is usable",
            "192.0.2.50 is usable",
            "198.51.100.1 is in no subnet",
            "192.0.2.1 belongs to this host",
            "192.0.2.10 is in use",
            "2001:db8::10 is in use");
  }
}
