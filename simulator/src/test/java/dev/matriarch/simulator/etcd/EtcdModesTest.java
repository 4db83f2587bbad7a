package dev.matriarch.simulator.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.etcd.leaving.LeavingInput;
import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.operator.EtcdMemberPolicy;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.world.ModeCells;
import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The cells of {@link Request} for etcd. */
class EtcdModesTest {

  static Stream<Arguments> allowed() {
    return ModeCells.allowed(Backend.ETCD);
  }

  @ParameterizedTest
  @MethodSource("allowed")
  void anAllowedRequestHasItsEffect(Mode mode, Request request) {
    var world = quiet(request == Request.LEAVE_ETCD);
    var cells = new ModeCells(world, new DrilledCluster(world), mode);
    cells.reach(
        request,
        own -> {
          switch (own) {
            case CHANGE_MEMBERS -> remove(cells);
            case LEAVE_ETCD -> leave(cells, world);
            default -> throw new AssertionError(own + " is not simulated");
          }
        });
  }

  /** The first synchronous world without Patroni members, and without faults. */
  private static EtcdWorld quiet(boolean leaves) {
    var world =
        LongStream.iterate(0, it -> it + 1)
            .mapToObj(seed -> EtcdWorld.drawn(seed, Optional.empty()))
            .filter(it -> it.setup.patroni() == 0 && it.setup.lost() == 0 && it.leaves == leaves)
            .filter(it -> it.setup.timing().mode() == SyncMode.QUORUM)
            .findFirst()
            .orElseThrow();
    world.injectsFaults = false;
    world.service.begin();
    return world;
  }

  /** A member leaves when its key expires, so the leader only admits the request. */
  private static void remove(ModeCells cells) {
    var id = cells.standby.id;
    var request = new MemberRequest(MemberRequest.Kind.REMOVE, id, Optional.empty(), false);
    cells.standby.crash(Long.MAX_VALUE / 2);
    cells.await("the end of its key", () -> cells.node(cells.leader).members().of(id).isEmpty());
    var policy = new EtcdMemberPolicy(cells.supervisor(cells.leader).view(), Set.of(id));
    assertThat(policy.obstacle(request)).isEmpty();
  }

  /** Only the leader takes the request, and the agents restart before they elect it. */
  private static void leave(ModeCells cells, EtcdWorld world) {
    var notes = new ArrayList<String>();
    world.trace.onNote((node, text) -> notes.add(node + " " + text));
    var agents = world.hosts().stream().map(it -> (EtcdAgent) it.agent).toList();
    for (var second = 0; second < 60; second++) {
      for (var agent : agents.stream().filter(EtcdAgent::leads).toList()) {
        agent.own().take(new LeavingInput.EtcdStateChanged(agent.host.now(), agent.state));
        agent.own().take(new LeavingInput.Asked(agent.host.now()));
      }
      cells.drill.pass(1_000_000);
    }
    assertThat(agents.stream().map(it -> it.own().hasLeft())).as("%s", notes).containsOnly(true);
    assertThat(cells.drill.primary()).isPresent();
  }
}
