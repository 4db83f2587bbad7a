package dev.matriarch.actors;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.actors.operation.RefusedRewinds;
import dev.matriarch.actors.upkeep.RewindLoginWatch;
import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.Rewind;
import dev.matriarch.postgres.data.RewindLogin;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.SourceRules;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The data lacks the rewind role of the member's file, as that of a standby cluster may. */
@Tag("postgres")
class RewindRoleTest {
  private TestHost host;

  @BeforeEach
  void start() throws Exception {
    var rewind = "    rewind: {username: rewinder, password: secret}\n";
    host = new TestHost("a", TestPlace.directory("matriarch-actors"), "", rewind);
    assertDone(
        host.postgres.initialise(host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
    host.execute("DROP OWNED BY rewinder; DROP ROLE rewinder");
  }

  @AfterEach
  void close() throws Exception {
    host.close();
  }

  @Test
  void aPromotionCreatesItAndLeavesOtherPasswordsAlone() throws Exception {
    host.execute("ALTER ROLE repl PASSWORD 'newer than the file'");
    var password = "SELECT rolpassword FROM pg_authid WHERE rolname = 'repl'";
    var before = host.query(password);
    var identifier = Optional.of(host.query("SELECT system_identifier FROM pg_control_system()"));
    assertDone(host.postgres.stop(false));
    var kit = TestSystem.create();
    try {
      var agent = new TestAgent(kit, host, new TestAgent.Hub(kit));
      agent.hears(new LeaseView.Vacant(Optional.of(agent.record(1, host.name(), 1, identifier))));
      agent.decides("running as a standby; the cluster has no leader");
      agent.leads(agent.record(2, host.name(), 2, identifier));
      var granted =
          "SELECT has_function_privilege('rewinder', 'pg_read_binary_file(text)', 'execute')";
      TestHost.eventually("the rewind role", () -> host.answers(granted, "t"));
      assertThat(host.query(password)).isEqualTo(before);
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void aRepeatedRefusalIsReportedUntilTheLoginWorks() throws Exception {
    var problems = new Problems();
    var watch = new RewindLoginWatch(host.postgres, problems);
    watch.check(host.endpoint(), host.dynamic());
    assertThat(problems.all()).isEmpty();
    watch.check(host.endpoint(), host.dynamic());
    assertThat(problems.all().getFirst().text()).contains("pg_rewind", "rewinder");
    assertDone(host.postgres.createRoles());
    watch.check(host.endpoint(), host.dynamic());
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void theSuperuserReadsFromALeaderWhoseConnectionsAreAllTaken() throws Exception {
    assertDone(host.postgres.createRoles());
    var leader = new Upstream(host.name(), host.endpoint(), RestoreLimit.NONE, true);
    var rewinder = leader.reader(host.agent, host.dynamic());
    assertThat(rewinder.username()).isEqualTo("rewinder");

    var taken = new ArrayList<Connection>();
    try {
      var server = PgConnection.to(host.endpoint(), rewinder);
      assertThatThrownBy(
              () -> {
                while (true) {
                  taken.add(server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT));
                }
              })
          .hasFieldOrPropertyWithValue("SQLState", "53300");

      PgConnection.to(host.endpoint(), leader.reader(host.agent, host.dynamic())).checkLogin();
    } finally {
      for (var connection : taken) {
        connection.close();
      }
    }
  }

  @Test
  void aLastingRefusalLeadsToACloneUnlessThatWouldBeRefusedToo() throws Exception {
    var rewinds = new RefusedRewinds();
    var login = new RewindLogin(EffectiveLogins.configured(host.agent), host.endpoint());
    var refused = new Rewind.Result.Refused("no role");
    var limit = SourceRules.REFUSAL_MAX;
    assertThat(rewinds.after(refused, login, 1, Duration.ZERO)).isEqualTo(refused);
    assertThat(rewinds.after(refused, login, 2, limit)).as("a new leader").isEqualTo(refused);
    host.execute("ALTER ROLE repl NOLOGIN");
    assertThat(rewinds.after(refused, login, 2, limit.plus(limit))).isEqualTo(refused);
    host.execute("ALTER ROLE repl LOGIN");
    assertThat(rewinds.after(refused, login, 2, limit.plus(limit)))
        .isEqualTo(new Rewind.Result.Cannot("no role"));
  }
}
