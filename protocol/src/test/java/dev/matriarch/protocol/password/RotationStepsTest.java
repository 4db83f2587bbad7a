package dev.matriarch.protocol.password;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Explores every order of steps, messages, replay, interruptions and failovers on three members.
 */
class RotationStepsTest {
  private static final String CONFIGURED = "old";
  private static final List<Integer> MEMBERS = List.of(0, 1, 2);
  private static final int REQUESTS = 2;

  private record Run(String wanted, RotationSteps.Achieved achieved) {}

  /**
   * @param servers the role's password on each member's server
   * @param absent a member that receives nothing, or -1
   */
  private record World(
      Account account,
      List<Rotations> stored,
      List<String> servers,
      int leader,
      int absent,
      int requests,
      Optional<Run> run) {
    Optional<Rotation> of(int member) {
      return stored.get(member).of(account);
    }

    String inEffect(int member) {
      return stored
          .get(member)
          .replacing(account, CONFIGURED)
          .map(Rotation::inEffect)
          .orElse(CONFIGURED);
    }

    List<Integer> present() {
      return MEMBERS.stream().filter(it -> it != absent).toList();
    }

    World store(int member, Rotations more) {
      return new World(
          account,
          replaced(stored, member, stored.get(member).merge(more)),
          servers,
          leader,
          absent,
          requests,
          run);
    }

    World server(int member, String password) {
      return new World(
          account, stored, replaced(servers, member, password), leader, absent, requests, run);
    }

    World running(Optional<Run> next, int more) {
      return new World(account, stored, servers, leader, absent, requests + more, next);
    }

    World shared() {
      var all = present().stream().map(stored::get).reduce(Rotations.NONE, Rotations::merge);
      var world = this;
      for (var member : present()) {
        world = world.store(member, all);
      }
      return world;
    }

    World requested() {
      var world = shared();
      var wanted =
          RotationSteps.unfinished(world.of(leader), world.inEffect(leader))
              .orElse("new" + requests);
      return world.running(Optional.of(new Run(wanted, RotationSteps.Achieved.NOTHING)), 1);
    }

    World stepped(Run now) {
      var step =
          RotationSteps.next(account, 1, of(leader), inEffect(leader), now.wanted, now.achieved);
      var world =
          running(Optional.of(new Run(now.wanted, now.achieved.after(step, of(leader)))), 0);
      return switch (step) {
        case RotationSteps.Save(var it) -> world.store(leader, new Rotations(Map.of(account, it)));
        case RotationSteps.Share() -> world.shared();
        case RotationSteps.AlterRole() -> world.server(leader, inEffect(leader));
        case RotationSteps.Finished() -> running(Optional.empty(), 0);
      };
    }

    /** A member that was absent returns, because the election needs it. */
    World lostLeader(int successor) {
      var world =
          new World(account, stored, servers, successor, leader, requests, Optional.empty());
      return absent < 0 ? world : world.shared();
    }

    List<World> successors() {
      var all = new ArrayList<>(List.of(running(Optional.empty(), 0)));
      run.map(this::stepped).ifPresent(all::add);
      if (run.isEmpty() && requests < REQUESTS) {
        all.add(requested());
      }
      if (account.isRole()) {
        all.add(server(leader, inEffect(leader))); // the primary's own correction
      }
      for (var member : present()) {
        if (member != leader) {
          all.addAll(
              List.of(
                  store(member, stored.get(leader)),
                  server(member, servers.get(leader)),
                  lostLeader(member)));
        }
      }
      return all;
    }

    boolean canLogIn(int from, int to) {
      return account.isRole()
          ? inEffect(from).equals(servers.get(to))
              || of(from).map(Rotation::fallbacks).orElse(List.of()).contains(servers.get(to))
          : inEffect(from).equals(inEffect(to))
              || of(to).flatMap(Rotation::alsoAccepted).equals(Optional.of(inEffect(from)));
    }
  }

  private static <T> List<T> replaced(List<T> list, int index, T value) {
    var copy = new ArrayList<>(list);
    copy.set(index, value);
    return copy;
  }

  @ParameterizedTest
  @EnumSource(names = {"REPLICATION", "RESTAPI"})
  void everyLoginWorksAtEveryMomentAndARepeatedRequestFinishes(Account account) {
    var open =
        new ArrayDeque<>(
            List.of(
                new World(
                    account,
                    Collections.nCopies(3, Rotations.NONE),
                    Collections.nCopies(3, CONFIGURED),
                    0,
                    -1,
                    0,
                    Optional.empty())));
    var seen = new HashSet<>(open);
    while (!open.isEmpty()) {
      var world = open.remove();
      assertThat(world)
          .matches(it ->
              it.present().stream()
                  .allMatch(from -> it.present().stream().allMatch(to -> it.canLogIn(from, to))));
      if (world.run.isEmpty()) {
        assertFinishes(world.requested());
      }
      world.successors().stream().filter(seen::add).forEach(open::add);
    }
    assertThat(seen.size()).isGreaterThan(500);
  }

  @Test
  void aRotationAfterARecoveryReplacesThoseOfTheLostMajority() {
    var first = Rotation.after(Optional.empty(), 7, CONFIGURED, "x").in(Rotation.Phase.DONE);
    var lost = Rotation.after(Optional.of(first), 7, "x", "z").in(Rotation.Phase.DONE);
    var recovered =
        Rotation.after(Optional.empty(), 1_000_000_001, CONFIGURED, "a").in(Rotation.Phase.DONE);

    var merged = lost.merge(recovered);

    assertThat(merged.inEffect()).isEqualTo("a");
    assertThat(List.of(CONFIGURED, "x", "z")).allMatch(merged::replaces);
    assertThat(merged.fallbacks()).containsExactly(CONFIGURED, "z", "x");
    assertThat(List.of(recovered.merge(lost), merged.merge(lost), recovered.merge(merged)))
        .containsOnly(merged);
  }

  private static void assertFinishes(World start) {
    var wanted = start.run.orElseThrow().wanted;
    var end =
        Stream.iterate(start, it -> it.run.map(it::stepped).orElse(it))
            .skip(10)
            .findFirst()
            .orElseThrow();
    assertThat(end.run).isEmpty();
    for (var member : end.present()) {
      assertThat(end.inEffect(member)).isEqualTo(wanted).isNotEqualTo(CONFIGURED);
      assertThat(end.of(member).flatMap(Rotation::alsoAccepted)).isEmpty();
    }
    assertThat(end.servers.get(end.leader)).isEqualTo(end.account.isRole() ? wanted : CONFIGURED);
  }
}
