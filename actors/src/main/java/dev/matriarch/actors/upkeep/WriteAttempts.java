package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.WalDirectory;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.sql.WriteProbe;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.WalSpace;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the node machine's checks of whether the primary can write. Each may hang. */
public final class WriteAttempts {
  private static final Logger LOG = LoggerFactory.getLogger(WriteAttempts.class);

  private final PostgresHost host;
  private final NodeInbox inbox;

  /** Of the current attempt; empty until its connection is open. */
  private volatile OptionalInt backend = OptionalInt.empty();

  public WriteAttempts(PostgresHost host, NodeInbox inbox) {
    this.host = host;
    this.inbox = inbox;
  }

  public boolean isConnected() {
    return backend.isPresent();
  }

  public void perform(NodeEffect.OnWrites effect) {
    switch (effect) {
      case NodeEffect.TryCommit commit -> {
        backend = OptionalInt.empty();
        var probe = new WriteProbe(host.local(), commit.timeout());
        BackgroundTask.start("write-probe", () -> attempt(probe, commit));
      }
      case NodeEffect.MeasureSpace() -> BackgroundTask.start("wal-space", this::measure);
      case NodeEffect.CheckLoad(var postmaster, var age) -> {
        Consumer<Boolean> found = waits -> inbox.send(now -> new NodeInput.LoadChecked(now, waits));
        BlockingWork.start(
            "server-load",
            () -> WriteProbe.waitsForCpu(ProcessId.of(postmaster), backend, age),
            found,
            _ -> found.accept(false));
      }
    }
  }

  private void attempt(WriteProbe probe, NodeEffect.TryCommit commit) {
    var answer = answer(probe, commit);
    if (answer instanceof CommitAnswer.Refused(var why)) {
      LOG.debug("could not determine whether commits succeed: {}", why);
    }
    inbox.send(now -> new NodeInput.CommitTried(now, commit.attempt(), answer));
  }

  private CommitAnswer answer(WriteProbe probe, NodeEffect.TryCommit commit) {
    try {
      return probe.attempt(commit.flushed(), commit.due(), pid -> backend = OptionalInt.of(pid));
    } catch (RuntimeException | Error e) {
      return new CommitAnswer.Refused("unexpected error: " + e);
    }
  }

  private void measure() {
    var found = new Latest<>(Optional.<WalSpace>empty());
    try {
      found.set(WalDirectory.space(host.dataDir()));
    } finally {
      inbox.send(now -> new NodeInput.SpaceMeasured(now, found.get()));
    }
  }
}
