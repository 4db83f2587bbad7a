package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.NOW;
import static dev.matriarch.protocol.explain.Members.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members.One;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OutageTest {
  private static String reason(Members members) {
    members.leader(Optional.empty());
    return Outage.reason(members.view(), new Explanation.Limits(100, SyncPolicy.ASYNCHRONOUS), NOW);
  }

  @Test
  void aMemberChangeNeedsAMajorityOfThePreviousVoters() {
    var changing = healthy().silent(A);
    changing.outgoing = Optional.of(Members.voters(A, B));
    assertThat(reason(changing))
        .isEqualTo(
            "no quorum among the voters before an unfinished member change (1 of 3 reachable, 2"
                + " required); unreachable: a");
  }

  @Test
  void theReasonForHavingNoLeaderIsOneLine() {
    assertThat(reason(healthy().silent(B).silent(C)))
        .isEqualTo("no quorum (1 of 3 members reachable, 2 required); unreachable: b, c");
    assertThat(reason(healthy())).isEqualTo("a or b or c can be elected");
    assertThat(reason(healthy().quiet(B).quiet(C)))
        .as("they are remembered, and cannot vote")
        .isEqualTo("no quorum (1 of 3 members reachable, 2 required); unreachable: b, c");

    var behind = healthy().silent(A).hears(new One(B).end(800)).hears(new One(C).stopped());
    behind.lost = Optional.of(new Position(3, new Lsn(1000)));
    assertThat(reason(behind))
        .isEqualTo(
            "b cannot be elected: it is 200 bytes behind a; maximum_lag_on_failover is 100; c"
                + " cannot be elected: its WAL position is unknown (PostgreSQL state: stopped);"
                + " unreachable: a");

    var fresh = healthy().silent(C);
    fresh.founded = false;
    assertThat(reason(fresh))
        .isEqualTo("the cluster has not been bootstrapped yet; unreachable: c");
  }

  private static String beforeBootstrap(One self, One b, One c) {
    var members = healthy().hears(self).hears(b).hears(c);
    members.self = self;
    members.founded = false;
    return reason(members).replace("the cluster has not been bootstrapped yet", "");
  }

  @Test
  void beforeABootstrapTheReasonNamesTheMembersWithoutAPosition() {
    var unknown = new Ability(Set.of(Hindrance.UNKNOWN_POSITION), Optional.empty(), true);
    var unexamined = new One(C).empty().ability(Optional.of(unknown));

    assertThat(beforeBootstrap(new One(A), new One(B).stopped(), unexamined))
        .isEqualTo("; waiting for the WAL position of b, c");
    assertThat(beforeBootstrap(new One(A).primary(), new One(B).stopped(), unexamined)).isEmpty();
    assertThat(beforeBootstrap(new One(A), new One(B), new One(C).empty())).isEmpty();
  }

  @Test
  void beforeABootstrapTheReasonNamesTheMemberWithTheMostWal() {
    var excluded = new One(B).end(1001).tags(Map.of("nofailover", true));

    assertThat(beforeBootstrap(new One(A), excluded, new One(C)))
        .isEqualTo("; b has the most WAL, but its tags forbid a failover to it");
    assertThat(beforeBootstrap(new One(A), excluded, new One(C).end(1001)))
        .isEqualTo("; c has the most WAL");
    assertThat(beforeBootstrap(new One(A), excluded, new One(C).timeline(4).end(900)))
        .isEqualTo("; c has the most WAL");
    assertThat(beforeBootstrap(new One(A), excluded, new One(C).primary()))
        .isEqualTo("; c is running as primary");
  }

  @Test
  void withEtcdTheReasonIsItsFailureOrWhatThisNodeWaitsFor() {
    var members = healthy();
    var waiting = Optional.of("the last leader's lease may not have ended");

    members.store = Optional.of(new EtcdReport(Optional.empty(), waiting, EtcdSpace.UNKNOWN));
    assertThat(reason(members))
        .isEqualTo("a cannot acquire the leader key: the last leader's lease may not have ended");

    members.store =
        Optional.of(new EtcdReport(Optional.of("etcd is full"), waiting, EtcdSpace.UNKNOWN));
    assertThat(reason(members)).isEqualTo("etcd is full");
  }

  @Test
  void tagsThatTheAgentHasSetAreExplainedByTheirCause() {
    var members =
        healthy()
            .hears(new One(A).tags(Map.of("nofailover", true)))
            .hears(new One(B).tags(Tags.NONE.asBystander("slots").values()))
            .hears(new One(C).tags(Tags.NONE.inMaintenance().values()));

    assertThat(reason(members))
        .isEqualTo(
            "a cannot be elected: its nofailover tag is set; b cannot be elected: the dynamic"
                + " configuration has 'slots', which is not supported with etcd; c cannot be"
                + " elected: it is in maintenance mode");
  }
}
