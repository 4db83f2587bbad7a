package dev.matriarch.protocol.lifecycle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.slot.SlotScene;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FileRulesTest {
  private final DrivenNode node = new DrivenNode();

  @BeforeEach
  void lead() {
    node.leadsAsPrimary(Samples.record(Samples.TIMELINE));
  }

  @Test
  void filesAreWrittenOnceIfTheServerShowsThemOrShowsNothing() {
    assertThat(configuresAfter(60, Samples.primary())).isFalse();
    assertThat(configuresAfter(60, showing(revision()))).isFalse();
  }

  @Test
  void aReloadThatDoesNotArriveIsRepeatedLessAndLessOften() {
    var old = showing(revision() - 1);
    var repeated = IntStream.rangeClosed(1, 31).filter(_ -> configuresAfter(1, old));
    assertThat(repeated).containsExactly(2, 6, 14, 30);
  }

  @Test
  void aRequestedReloadNeedsNoChange() {
    var loaded = showing(revision());
    node.see(loaded);
    node.take(new NodeInput.TaskAsked(node.now, NodeTask.CONFIGURE));
    assertThat(node.state.work().busy()).contains(Operation.CONFIGURE);
  }

  @Test
  void theRevisionOfAFailedWriteProvesNothing() {
    node.take(new NodeInput.TaskAsked(node.now, NodeTask.CONFIGURE));
    var partial = showing(revision());
    var failure = OperationResult.of(Operation.CONFIGURE, new Outcome.Failed("disk full"));
    node.take(new NodeInput.OperationEnded(node.now, failure, true));
    assertThat(configuresAfter(2, partial)).isTrue();
  }

  @Test
  void theMomentWithoutAnObservationBeginsNoRevision() {
    var status = ((Seen.Up) Samples.primary()).status();
    var seen =
        new Seen.Up(status.withSlots(List.of(SlotScene.logical(9, 700, true, false))), false);

    assertThat(configuresAfter(1, seen)).isTrue();
    assertThat(configuresAfter(1, seen)).isFalse();
  }

  private long revision() {
    return node.state.tasks().files().revision();
  }

  private static Seen showing(long revision) {
    var files = new LoadedFiles(revision, Instant.EPOCH, false, false);
    return Samples.loaded(Samples.primary(), files);
  }

  private boolean configuresAfter(int seconds, Seen seen) {
    node.now = node.now.plusSeconds(seconds);
    node.see(seen);
    var configures = node.state.work().is(Operation.CONFIGURE);
    if (configures) {
      node.end();
    }
    return configures;
  }
}
