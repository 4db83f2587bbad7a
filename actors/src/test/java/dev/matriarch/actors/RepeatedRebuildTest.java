package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.request.ServerRequests;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class RepeatedRebuildTest {
  /** The leader never becomes ready, so the member's status shows no clone. */
  @Test
  void aSecondRequestIsRefusedBeforeTheFirstHasBegunUnlessItIsForced() throws Exception {
    var kit = TestSystem.create();
    try (var hostA = new TestHost("a");
        var hostB = new TestHost("b")) {
      var hub = new TestAgent.Hub(kit);
      var a = new TestAgent(kit, hostA, hub);
      var b = new TestAgent(kit, hostB, hub);
      a.hears(new LeaseView.Vacant(Optional.empty()));
      b.hears(new LeaseView.Theirs(hostA.name(), b.record(1, hostA.name(), 1, Optional.of("1"))));
      TestHost.eventually(
          "b has heard of its leader",
          () ->
              b.view
                  .get()
                  .filter(it -> it.leader().isPresent() && it.members().containsKey(hostA.name()))
                  .isPresent());
      var requests =
          new ServerRequests(
              Optional.of(hostB.postgres),
              (_, _) -> {},
              (task, force, started, replyTo) ->
                  b.supervisor.tell(new Supervisor.Rebuild(task, force, started, replyTo)));
      var answers = kit.<OperatorAnswer>createTestProbe();
      var texts = new ArrayList<String>();

      for (var force : List.of(false, false, true)) {
        requests.rebuild(new RebuildRequest(force, false, false, false), b.view(), answers.ref());
        texts.add(answers.receiveMessage(TestHost.PATIENCE).text());
      }

      assertThat(texts)
          .containsExactly(
              "reinitialize started",
              "creating replica already in progress",
              "reinitialize started");
    } finally {
      kit.shutdownTestKit();
    }
  }
}
