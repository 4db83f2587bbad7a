package dev.matriarch.actors.link;

import dev.matriarch.postgres.os.HostClock;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Matches the answers of type {@code A} to their calls, by an ID of type {@code I} that both carry.
 * An answer to a call that has ended is dropped. Any thread may use it.
 */
public final class PendingCalls<I, A> {
  private final Supplier<I> ids;
  private final Map<I, CompletableFuture<A>> pending = new ConcurrentHashMap<>();

  private PendingCalls(Supplier<I> ids) {
    this.ids = ids;
  }

  /** The numbers do not repeat after a restart, because old answers may still arrive. */
  public static <A> PendingCalls<Long, A> numbered() {
    return new PendingCalls<>(new AtomicLong(HostClock.bootNanos())::incrementAndGet);
  }

  public static <A> PendingCalls<UUID, A> withRandomIds() {
    return new PendingCalls<>(UUID::randomUUID);
  }

  /** Passes a new ID to {@code send}. The result fails after the timeout, on a timer's thread. */
  public CompletableFuture<A> call(Duration timeout, Consumer<I> send) {
    var id = ids.get();
    var answer = new CompletableFuture<A>().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    pending.put(id, answer);
    var _ = answer.whenComplete((_, _) -> pending.remove(id));
    send.accept(id);
    return answer;
  }

  /** Calls and blocks; empty after the timeout. */
  public Optional<A> await(Duration timeout, Consumer<I> send) throws InterruptedException {
    try {
      return Optional.of(call(timeout, send).get());
    } catch (ExecutionException _) {
      return Optional.empty();
    }
  }

  public boolean isPending(I id) {
    return pending.containsKey(id);
  }

  public void answer(I id, A answer) {
    Optional.ofNullable(pending.get(id)).ifPresent(it -> it.complete(answer));
  }

  public void answerAll(A answer) {
    pending.values().forEach(it -> it.complete(answer));
  }
}
