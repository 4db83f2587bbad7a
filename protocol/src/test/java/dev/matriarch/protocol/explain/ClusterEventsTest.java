package dev.matriarch.protocol.explain;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static dev.matriarch.protocol.explain.Members.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members.One;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClusterEventsTest {
  @Test
  void anUnchangedClusterHasNoEvents() {
    assertThat(ClusterEvents.between(healthy().view(), healthy().view())).isEmpty();
  }

  @Test
  void theEventsOfAFailoverAreInOrder() {
    var lost = healthy().silent(A).leader(Optional.empty());
    assertThat(ClusterEvents.between(healthy().view(), lost.view()))
        .containsExactly("a became unreachable", "No leader: a was lost or stepped down");
    var won = healthy().silent(A).leader(Optional.of(B)).hears(new One(B).primary().timeline(4));
    assertThat(ClusterEvents.between(lost.view(), won.view()))
        .containsExactly("b was elected leader in term 7", "b is accepting writes on timeline 4");
  }

  @Test
  void aMemberThatStopsOrReturnsIsAnEvent() {
    assertThat(ClusterEvents.between(healthy().silent(C).view(), healthy().view()))
        .containsExactly("c became reachable");
    var stopped = healthy().hears(new One(C).stopped());
    assertThat(ClusterEvents.between(healthy().view(), stopped.view()))
        .containsExactly("c: PostgreSQL state changed to stopped");
    assertThat(ClusterEvents.between(stopped.view(), healthy().view()))
        .containsExactly("c is streaming on timeline 3");
  }

  @Test
  void aPauseAndAResumeAreEvents() {
    var paused = healthy();
    paused.paused = true;
    assertThat(ClusterEvents.between(healthy().view(), paused.view()))
        .containsExactly("The cluster was paused");
    assertThat(ClusterEvents.between(paused.view(), healthy().view()))
        .containsExactly("The cluster was resumed");
  }
}
