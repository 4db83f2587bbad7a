package dev.matriarch.protocol.candidate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.SlotReport;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RankingTest {

  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Optional<SyncSet> SYNC =
      Optional.of(new SyncSet(Set.of(new Incarnation(B, 1), new Incarnation(C, 1)), 2));
  private static final Ranking FETCHING = new Ranking(SYNC, true, false);
  private static final Ranking ASYNCHRONOUS = new Ranking(Optional.empty(), false, false);
  private static final Optional<String> OUTAGE = Optional.of("new connections fail");

  @Test
  void theMostWalComesFirstThenThePriorityThenTheName() {
    assertThat(best(member(B, 900, 2), member(C, 901, 1))).contains(C);
    assertThat(best(member(B, 900, 1), member(C, 900, 2))).contains(C);
    assertThat(best(member(C, 900, 1), member(B, 900, 1))).contains(B);
  }

  @Test
  void theLeadersSiteGoesBeforeThePriority() {
    var home = new Tags(Map.of(), Optional.of("dc1"));
    var leader = member(A, 900, 1).tags(home);
    var local = member(C, 900, 1).tags(home);

    assertThat(best(leader, member(B, 900, 2), local)).contains(C);
    assertThat(best(leader, member(B, 901, 1), local)).contains(B);
    var members = List.of(leader.build(), member(B, 901, 2).build(), local.build());
    assertThat(ASYNCHRONOUS.atShutdown(A, members, Set.of(B, C))).contains(C);
  }

  @Test
  void neitherTheLeaderNorABarredMemberIsChosen() {
    var obstacle = new Ability(Set.of(), Optional.empty(), true, Optional.of("no watchdog"));
    assertThat(best(member(A, 900, 1), member(B, 900, 0), new StatusBuilder(C))).isEmpty();
    assertThat(best(member(B, 900, 1).ability(Optional.of(obstacle)))).isEmpty();
  }

  @Test
  void theCallerAddsRequirementsAndItsOwnKnowledgeOfPositions() {
    var members = List.of(member(B, 900, 1).build(), member(C, 901, 1).build());
    assertThat(FETCHING.best(A, members, it -> it.node().equals(B), Ranking.BY_REPORTED_POSITION))
        .contains(B);
    var known = Map.of(B, 950, C, 940);
    var confirmed = Comparator.comparing((MemberStatus it) -> known.get(it.node()));
    assertThat(FETCHING.best(A, members, _ -> true, confirmed)).contains(B);
  }

  @Test
  void withEtcdInModeOnASynchronousStandbyGoesFirst() {
    var set = new SyncSet(Set.of(new Incarnation(A, 1), new Incarnation(C, 1)), 2);
    var members = List.of(member(B, 901, 2).build(), lacking(C, Preference.ARCHIVE).build());
    assertThat(
            new Ranking(Optional.of(set), false, true)
                .best(A, members, _ -> true, Ranking.BY_REPORTED_POSITION))
        .contains(C);
  }

  @Test
  void withEtcdInModeOnAnotherStandbyIsChosenIfItCanFetchFromABarredSynchronousOne() {
    var set = new SyncSet(Set.of(Incarnation.ofMember(A), Incarnation.ofMember(C)), 2);
    var record =
        Samples.record(1)
            .ledBy(1, A, 1)
            .withVoters(VoterSet.withUnknownStores(List.of()), Optional.empty())
            .withSync(Optional.of(set));
    var outside = lacking(B).build();
    var barred = lacking(C).tags(new Tags(Map.of("nofailover", true))).build();
    var patroni = member(C, 900, 0).ability(Optional.empty()).build();
    Function<List<MemberStatus>, Optional<NodeId>> best =
        members ->
            Ranking.of(Optional.of(record), SyncMode.PRIORITY, members)
                .best(A, members, _ -> true, Ranking.BY_REPORTED_POSITION);

    assertThat(best.apply(List.of(outside, barred))).contains(B);
    assertThat(best.apply(List.of(outside, patroni))).isEmpty();
    assertThat(best.apply(List.of(outside))).isEmpty();
  }

  @Test
  void eachPreferenceOutweighsAllLaterOnesAndBarsNoMember() {
    for (var preference : Preference.values()) {
      var later = Stream.of(Preference.values()).filter(it -> it.compareTo(preference) > 0);
      var better = lacking(C, later.toArray(Preference[]::new));
      var worse = lacking(B, preference);
      assertThat(preference(FETCHING, better, worse)).contains(preference);
      assertThat(best(worse, better)).contains(C);
      assertThat(best(worse)).contains(B);
    }
  }

  @Test
  void noCandidatesArePreferredToEachOtherInACycle() {
    var remaining = new ArrayList<Candidate>();
    for (var bits = 0; bits < 1 << Preference.values().length; bits++) {
      var chosen = bits;
      var all = List.of(Preference.values());
      var lacks = all.stream().filter(it -> (chosen >> all.indexOf(it) & 1) == 1);
      var member = lacking(B, lacks.toArray(Preference[]::new));
      remaining.add(Candidate.of(member.build()));
      remaining.add(Candidate.of(member.slots(slots("other")).build()));
    }
    while (!remaining.isEmpty()) {
      var first =
          remaining.stream()
              .filter(it ->
                  remaining.stream().allMatch(other -> FETCHING.preference(other, it).isEmpty()))
              .toList();
      assertThat(first).isNotEmpty();
      remaining.removeAll(first);
    }
  }

  @Test
  void theLeadInReplayMustOutweighTheMissingWal() {
    assertThat(overtakes(FETCHING, standby(C, 190, 190))).isTrue();
    assertThat(overtakes(FETCHING, standby(C, 120, 120))).isFalse();
    assertThat(overtakes(FETCHING, standby(C, 200, 104))).isFalse();
    assertThat(overtakes(FETCHING, standby(C, 200, 200).running(PgRole.REPLICA, 2))).isFalse();
  }

  @Test
  void withoutAFetchTheFasterStandbyNeedsAllWal() {
    var withoutFetch = new Ranking(SYNC, false, false);
    for (var ranking : List.of(withoutFetch, ASYNCHRONOUS)) {
      assertThat(overtakes(ranking, standby(C, 200, 200))).isTrue();
      assertThat(overtakes(ranking, standby(C, 199, 199))).isFalse();
    }
    assertThat(overtakes(withoutFetch, standby(C, 200, 200).incarnation(2)))
        .as("outside the set")
        .isFalse();
  }

  @Test
  void aLeaderThatShutsDownPassesOverAStandbyWithMuchToReplay() {
    var members = List.of(standby(B, 1001, 0).build(), standby(C, 1000, 1000).build());
    assertThat(ASYNCHRONOUS.atShutdown(A, members, Set.of(B, C))).contains(C);
  }

  /** A standby that has just joined has not yet reported a test connection to the leader. */
  @Test
  void atAShutdownThePriorityCountsUnlessTheStandbyCannotConnect() {
    var other = member(B, 901, 1).build();
    var joined = member(C, 900, 2);
    assertThat(ASYNCHRONOUS.atShutdown(A, List.of(other, joined.build()), Set.of(B, C)))
        .contains(C);

    var access = new Access(Set.of(), Set.of(A), true, false);
    joined.ability(ability(Set.of(), PrimaryDuties.NONE, Optional.of(access), Optional.empty()));
    assertThat(ASYNCHRONOUS.atShutdown(A, List.of(other, joined.build()), Set.of(B, C)))
        .contains(B);
  }

  private static Optional<NodeId> best(StatusBuilder... members) {
    return FETCHING.best(
        A,
        Stream.of(members).map(StatusBuilder::build).toList(),
        _ -> true,
        Ranking.BY_REPORTED_POSITION);
  }

  private static Optional<Preference> preference(
      Ranking ranking, StatusBuilder one, StatusBuilder other) {
    return ranking.preference(Candidate.of(one.build()), Candidate.of(other.build()));
  }

  private static boolean overtakes(Ranking ranking, StatusBuilder fast) {
    return preference(ranking, fast, standby(B, 200, 100)).isPresent();
  }

  private static StatusBuilder member(NodeId node, long received, int priority) {
    return StatusBuilder.standby(node, received)
        .tags(new Tags(Map.of("failover_priority", priority)));
  }

  private static StatusBuilder standby(NodeId node, long receivedMb, long replayedMb) {
    return StatusBuilder.standby(node, receivedMb << 20)
        .replayed(replayedMb << 20)
        .ability(Optional.of(Ability.FREE));
  }

  /** A standby that meets every preference but these. */
  private static StatusBuilder lacking(NodeId node, Preference... preferences) {
    var lacks = List.of(preferences);
    var duties =
        new PrimaryDuties(
            true,
            lacks.contains(Preference.VIRTUAL_IP) ? Optional.of("no address") : Optional.empty(),
            lacks.contains(Preference.ARCHIVE) ? Optional.of("no archive") : Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            lacks.contains(Preference.SOFTWARE) ? Optional.of("no locale") : Optional.empty(),
            Optional.empty());
    return standby(node, 200, lacks.contains(Preference.REPLAY) ? 100 : 200)
        .slots(lacks.contains(Preference.LOGICAL_SLOTS) ? slots() : slots("cdc"))
        .ability(
            ability(
                lacks.contains(Preference.NO_RECENT_FAILURE) ? Set.of(Hindrance.CRASHED) : Set.of(),
                duties,
                Optional.empty(),
                lacks.contains(Preference.ACCEPTS_CLIENTS) ? OUTAGE : Optional.empty()));
  }

  private static Optional<SlotReport> slots(String... ready) {
    return Optional.of(new SlotReport(List.of(), Set.of(ready)));
  }

  private static Optional<Ability> ability(
      Set<Hindrance> hindrances,
      PrimaryDuties duties,
      Optional<Access> access,
      Optional<String> outage) {
    return Optional.of(
        new Ability(
            hindrances,
            Optional.empty(),
            true,
            outage,
            Optional.of(duties),
            Optional.empty(),
            Optional.empty(),
            access,
            outage,
            Optional.empty()));
  }
}
