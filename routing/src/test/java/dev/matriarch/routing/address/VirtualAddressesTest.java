package dev.matriarch.routing.address;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VirtualAddressesTest {
  /** Reserved for documentation, so no interface has it. */
  private static final String ADDRESS = "2001:db8::9";

  @Test
  void reportsAPrimaryWithoutItsAddress(@TempDir Path folder) throws Exception {
    var pipe = folder.resolve(ADDRESS).toString();
    var keeper =
        new ProcessBuilder("sh", "-c", "mkfifo \"$0\" && exec <>\"$0\" && echo && exec cat", pipe)
            .start();
    assertThat(keeper.getInputStream().read()).isEqualTo('\n');
    var inputs = new LinkedBlockingQueue<NodeInput>();
    NodeInbox inbox = it -> inputs.add(it.apply(Duration.ZERO));
    var problems = new Problems();
    try (var addresses = new VirtualAddresses(folder, List.of(ADDRESS), inbox, problems)) {
      var since = HostClock.now();
      addresses.perform(new NodeEffect.DropAddress());
      addresses.perform(new NodeEffect.AwaitAddressGone(since));
      assertThat(inputs.poll(1, TimeUnit.MINUTES))
          .isEqualTo(new NodeInput.AddressGone(Duration.ZERO, since));

      addresses.expect(true);
      assertThat(inputs.poll(1, TimeUnit.MINUTES)).isInstanceOf(NodeInput.Changed.class);
      assertThat(problems.all().toString()).contains(ADDRESS, "no majority grants");
    } finally {
      keeper.destroy();
    }
  }

  @Test
  void dropsOnlyTheAddressThatLeavesTheConfiguration(@TempDir Path folder) throws IOException {
    var other = "2001:db8::a";
    var first = Files.createFile(folder.resolve(ADDRESS));
    var second = Files.createFile(folder.resolve(other));
    try (var addresses = new VirtualAddresses(folder, List.of(), _ -> {}, new Problems())) {
      addresses.configure(List.of(ADDRESS, other));
      addresses.perform(new NodeEffect.KeepAddress());
      addresses.configure(List.of(other));
      addresses.perform(new NodeEffect.KeepAddress());
    }

    assertThat(Files.readString(first)).isEqualToIgnoringWhitespace("keep drop");
    assertThat(Files.readString(second)).contains("keep").doesNotContain("drop");
  }

  @Test
  void keepsAReplacedAddressUntilTheNewOneHasItsKeeper(@TempDir Path folder) throws Exception {
    var other = "2001:db8::a";
    var first = Files.createFile(folder.resolve(ADDRESS));
    try (var addresses = new VirtualAddresses(folder, List.of(ADDRESS), _ -> {}, new Problems())) {
      addresses.configure(List.of(other));
      addresses.perform(new NodeEffect.KeepAddress());
      assertThat(first).content().contains("keep").doesNotContain("drop");

      Files.createFile(folder.resolve(other));
      TestHost.eventually(
          "the old address is dropped", () -> Files.readString(first).contains("drop"));
    }
  }
}
