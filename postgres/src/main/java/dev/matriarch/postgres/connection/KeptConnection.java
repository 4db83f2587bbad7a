package dev.matriarch.postgres.connection;

import dev.matriarch.postgres.os.BlockingWork;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection that is opened in the background and then kept. If a caller times out, the login
 * continues for the next caller: on a busy host it can take a second, and would never finish if
 * each caller started over. Not thread-safe.
 */
public final class KeptConnection implements AutoCloseable {
  /** Opens the connection. */
  public interface Login {
    Connection open() throws SQLException;
  }

  /** The wait has timed out, but the login continues. */
  public static final class StillOpening extends SQLException {
    private StillOpening() {
      super("the connection attempt timed out");
    }
  }

  private final Login login;
  private Optional<CompletableFuture<@Nullable Connection>> opened = Optional.empty();

  public KeptConnection(Login login) {
    this.login = login;
  }

  /** Begins to log in, unless that was done before. */
  public void begin() {
    if (opened.isEmpty()) {
      var opening = new CompletableFuture<@Nullable Connection>();
      opened = Optional.of(opening);
      BlockingWork.start(
          "fence connection", login::open, opening::complete, opening::completeExceptionally);
    }
  }

  /**
   * The open connection.
   *
   * @throws StillOpening if it takes longer than {@code untilNanos}, by {@link System#nanoTime}
   * @throws SQLException if the login fails; the next call tries again
   */
  public Connection await(long untilNanos) throws SQLException {
    begin();
    var wait = Math.max(1, untilNanos - System.nanoTime());
    try {
      var connection =
          opened.orElseThrow().copy().completeOnTimeout(null, wait, TimeUnit.NANOSECONDS).join();
      if (connection == null) {
        throw new StillOpening();
      }
      return connection;
    } catch (CompletionException e) {
      opened = Optional.empty();
      throw e.getCause() instanceof SQLException cause ? cause : new SQLException(e.getCause());
    }
  }

  /** The connection, which must be open. */
  public Connection get() throws SQLException {
    if (opened.filter(CompletableFuture::isDone).isEmpty()) {
      throw new SQLException("not connected");
    }
    return await(System.nanoTime());
  }

  /** Transfers the connection to the caller, which must close it; empty if it is not open. */
  public Optional<Connection> release() {
    var connection =
        opened
            .filter(it -> it.isDone() && !it.isCompletedExceptionally())
            .map(CompletableFuture::join);
    if (connection.isPresent()) {
      opened = Optional.empty();
    }
    return connection;
  }

  /** Closes the connection, even if its login finishes only later. */
  @Override
  public void close() {
    opened.ifPresent(it -> {
      var _ = it.thenAccept(Sql::discard);
    });
    opened = Optional.empty();
  }
}
