package dev.matriarch.actors;

import dev.matriarch.actors.link.PendingCalls;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Passes parts of WAL files between agents, for a candidate that needs WAL from a standby that
 * cannot stream it.
 */
public final class WalExchange {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** A request of the member {@code from}, to whose known address the answer is sent. */
  public record Read(long id, NodeId from, String name, long offset)
      implements Command, WireMessage {}

  /** The answer, whose {@code content} is in Base64. */
  public record Chunk(long id, String content, Optional<String> failure)
      implements Command, WireMessage {}

  private final NodeId self;
  private final Function<NodeId, Optional<ActorRef<Command>>> peers;
  private final PendingCalls<Long, Chunk> calls = PendingCalls.numbered();

  public WalExchange(NodeId self, Function<NodeId, Optional<ActorRef<Command>>> peers) {
    this.self = self;
    this.peers = peers;
  }

  /** The actor that serves the {@code local} files, and receives the answers for {@link #of}. */
  public Behavior<Command> behavior(WalBytes local) {
    return Behaviors.receiveMessage(command -> {
      switch (command) {
        case Read read -> peers.apply(read.from()).ifPresent(it -> answer(read, local, it));
        case Chunk chunk -> calls.answer(chunk.id(), chunk);
      }
      return Behaviors.same();
    });
  }

  private static void answer(Read read, WalBytes local, ActorRef<Command> to) {
    BlockingWork.start(
        "wal-exchange",
        () -> Base64.getEncoder().encodeToString(local.read(read.name(), read.offset())),
        content -> to.tell(new Chunk(read.id(), content, Optional.empty())),
        failure -> to.tell(new Chunk(read.id(), "", Optional.of(failure.toString()))));
  }

  /** The files of another member. Reading them blocks. */
  public WalBytes of(NodeId member) {
    return (name, offset) -> {
      var chunk = ask(member, name, offset);
      if (chunk.failure().isPresent()) {
        throw new IOException(
            "%s could not read %s: %s".formatted(member, name, chunk.failure().get()));
      }
      return Base64.getDecoder().decode(chunk.content());
    };
  }

  private Chunk ask(NodeId member, String name, long offset) throws IOException {
    try {
      return calls
          .await(
              TIMEOUT,
              id -> peers.apply(member).ifPresent(it -> it.tell(new Read(id, self, name, offset))))
          .orElseThrow(() -> new IOException("the agent of %s did not answer".formatted(member)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("canceled", e);
    }
  }
}
