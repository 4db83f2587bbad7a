package dev.matriarch.protocol.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The synchronous set under {@code synchronous_cross_site}. A letter of a layout is a member's
 * site.
 */
class SitePlanTest extends SyncViews {
  private static final int STEPS_MAX = 12;

  private static SyncPolicy on(SyncPolicy policy, CrossSite rule, String layout, NodeId leader) {
    var sites = new HashMap<NodeId, String>();
    for (var i = 0; i < layout.length(); i++) {
      sites.put(new NodeId(Character.toString('a' + i)), layout.substring(i, i + 1));
    }
    return policy.with(Placement.of(rule).around(leader, sites));
  }

  @ParameterizedTest
  @CsvSource({
    "QUORUM, PREFER_REMOTE, xxyy, 3, a b c d",
    "QUORUM, BALANCED, xyz, 2, a b c",
    "QUORUM, REMOTE_ONLY, xyyyz, 4, a b c d e",
    "QUORUM, REMOTE_ONLY, xxx, 2, a b c",
    "QUORUM, LOCAL_ONLY, xxyy, 2, a b",
    "QUORUM, ANY, xxyy, 2, a b c d",
    "PRIORITY, REMOTE_ONLY, xxyy, 2, a c",
    "PRIORITY, PREFER_LOCAL, xyyx, 2, a d",
  })
  void theTargetFollowsTheRule(
      SyncMode mode, CrossSite rule, String layout, int copies, String members) {
    var standbys = Stream.of("b", "c", "d", "e").limit(layout.length() - 1L).map(SyncViews::well);
    var view = view(ASYNCHRONOUS, UNSET, standbys.toArray(SyncView.Standby[]::new));

    assertThat(SyncTarget.of(on(policy(mode, false, 1), rule, layout, new NodeId("a")), view))
        .contains(set(copies, members.split(" ", -1)));
  }

  @ParameterizedTest
  @CsvSource({"BALANCED, xxyy, a b c", "BALANCED, xxyyz, a c e", "PREFER_REMOTE, xxyyz, a c d"})
  void balancedTakesTheSitesInTurn(CrossSite rule, String layout, String members) {
    var standbys = Stream.of("b", "c", "d", "e").limit(layout.length() - 1L).map(SyncViews::well);
    var view = view(ASYNCHRONOUS, UNSET, standbys.toArray(SyncView.Standby[]::new));

    assertThat(
            SyncTarget.of(
                on(policy(SyncMode.PRIORITY, false, 2), rule, layout, new NodeId("a")), view))
        .contains(set(3, members.split(" ", -1)));
  }

  @Test
  void aLeaderWithoutASiteIsOnlyStrict() {
    var record = set(2, "a", "b");
    var view = view(Optional.of(record), first(record), well("b"));
    var leader = new NodeId("a");
    var rule = Placement.of(CrossSite.REMOTE_ONLY);
    var policy = STRICT.with(rule.around(leader, Map.of(leader, "", new NodeId("b"), "y")));

    assertSettled(policy, view);
    assertThat(policy.settingFor(Optional.of(set(1, "a")))).isEqualTo(HELD);
    assertThat(STRICT.with(rule.around(leader, Map.of())).settingFor(Optional.of(record)))
        .as("its site is not known yet")
        .isEqualTo(HELD);
  }

  @Test
  void aCascadedStandbyStaysOnlyForACopyOrASite() {
    var child = well("c", 0, Map.of("replicatefrom", "b"));
    var view = view(Optional.of(set(2, "a", "b", "c")), UNSET, well("b"), child);

    assertThat(SyncTarget.of(ANY, view)).contains(set(2, "a", "b"));
    assertThat(SyncTarget.of(ANY_TWO, view)).contains(set(3, "a", "b", "c"));
    assertThat(SyncTarget.of(on(ONE, CrossSite.PREFER_REMOTE, "xxy", new NodeId("a")), view))
        .contains(set(2, "a", "c"));
  }

  @Test
  void aRestartedAgentDoesNotBlockCommitsWhileItLearnsTheSites() {
    var record = set(2, "a", "b");
    var view = view(Optional.of(record), first(record), well("b"));
    var leader = new NodeId("a");

    assertSettled(on(STRICT, CrossSite.REMOTE_ONLY, "x", leader), view);
    assertAsks(on(STRICT, CrossSite.REMOTE_ONLY, "xx", leader), view, HELD);
  }

  @Test
  void theStrictFormHoldsCommitsIfItsOnlyRemoteStandbyIsOmitted() {
    var record = set(2, "a", "b");
    var was = view(Optional.of(record), first(record), gone("b"));
    var view =
        new SyncView(
            was.leader(),
            was.record(),
            false,
            was.postgres(),
            was.standbys(),
            Set.of(incarnation("b")),
            Set.of(),
            true,
            NOW);

    assertAsks(on(STRICT, CrossSite.REMOTE_ONLY, "xy", new NodeId("a")), view, HELD);
  }

  /** Members come and go, get new data and take over, after any step of a change. */
  @Tag("simulation")
  @Test
  void theStrictFormNeverAllowsACommitOnOneSiteAndAlwaysSettles() {
    var settled = 0;
    for (var seed = 0; seed < 1500; seed++) {
      var random = new Random(seed);
      var layout =
          random
              .ints(3L + random.nextInt(4), 'x', 'z' + 1)
              .mapToObj(Character::toString)
              .collect(Collectors.joining());
      var strict =
          policy(
              random.nextBoolean() ? SyncMode.PRIORITY : SyncMode.QUORUM,
              true,
              1 + random.nextInt(2));
      var world = new SyncWorld(layout.length());
      var nodes = List.copyOf(world.nodes());
      world.policy = on(strict, CrossSite.REMOTE_ONLY, layout, world.leader.node());
      for (var round = 0; round < 40; round++) {
        advance(world);
        var node = nodes.get(random.nextInt(nodes.size()));
        var policy = on(strict, CrossSite.REMOTE_ONLY, layout, node);
        switch (random.nextInt(8)) {
          case 0, 1, 2 -> world.toggle(node);
          case 3 -> world.remake(node);
          case 4 -> {
            if (world.record.isPresent() && world.elect(node, world.record, HELD)) {
              world.policy = policy;
            }
          }
          default -> {}
        }
      }
      world.everybodyReturns();
      for (var step = 0; step < STEPS_MAX; step++) {
        advance(world);
      }
      assertThat(world.plan()).as("seed %d: %s", seed, world).isInstanceOf(SyncStep.Nothing.class);
      var hasTwoSites = layout.chars().distinct().count() > 1;
      assertThat(world.asked() instanceof SyncSetting.Members)
          .as("seed %d: %s", seed, world)
          .isEqualTo(hasTwoSites);
      settled += hasTwoSites ? 1 : 0;
    }
    assertThat(settled).isGreaterThan(1000);
  }

  private static void advance(SyncWorld world) {
    world.carryOut(world.plan());
    assertThat(world.asked()).as("%s", world).isNotEqualTo(UNSET);
    world
        .asked()
        .waitsFor()
        .ifPresent(
            it -> assertThat(world.policy.placement().isOnTwoSites(it)).as("%s", world).isTrue());
    world.choose();
    world.write();
    world.bringIntoForce();
    world.receiveAll();
    world.prove();
    world.acknowledge();
  }
}
