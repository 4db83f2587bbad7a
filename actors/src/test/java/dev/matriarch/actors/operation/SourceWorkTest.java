package dev.matriarch.actors.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.data.Rewind;
import dev.matriarch.postgres.data.RewindLogin;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.SourceRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class SourceWorkTest {
  @Test
  void aStandbyLeaderIsClonedIfTheSourceKeepsRefusingTheRewindLogin() throws Exception {
    try (var fixture = new PgFixture();
        var host =
            new TestHost(
                "b",
                TestPlace.directory("matriarch-actors"),
                "",
                "    rewind: {username: missing, password: secret}\n")) {
      var server = fixture.primary("a").endpoint();
      var source =
          new StandbyCluster(
              List.of(server), Optional.empty(), new TreeMap<>(), List.of(), Optional.empty());
      var node =
          new NodeMachine(config -> DynamicSettingsReader.read(config).settings(), 1)
              .started(new LocalMember(host.name(), false, Set.of(host.name()), Map.of(), false));
      var refusals = new RefusedRewinds();
      var _ =
          refusals.after(
              new Rewind.Result.Refused("earlier"),
              new RewindLogin(EffectiveLogins.configured(host.agent), server),
              node.term(),
              HostClock.now().minus(SourceRules.REFUSAL_MAX));
      var rebuild = new Rebuild(host.postgres, _ -> {});
      var work =
          new StandbyLeaderOperations(
              host.postgres, node, source, rebuild, refusals, Optional::empty, () -> true, _ -> {});

      var result = work.of(new Decision.Rewind(source.id(), "diverged")).orElseThrow().get();

      assertThat(result.learned())
          .isInstanceOfSatisfying(
              OperationResult.Learned.WalCompared.class,
              it -> assertThat(it.rejoin()).isEqualTo(Rejoin.CLONE));
    }
  }
}
