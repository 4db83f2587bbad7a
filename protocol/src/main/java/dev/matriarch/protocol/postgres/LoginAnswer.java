package dev.matriarch.protocol.postgres;

import java.time.Duration;
import java.util.Optional;

/** The result of a test login on the local server. */
public sealed interface LoginAnswer {

  /**
   * The session could read.
   *
   * @param lastQuery how long ago an application last began a statement, if one is connected
   * @param awaitsWal it is a standby that has replayed all that it has
   * @param readOnly it is a primary on which every session begins as read-only
   */
  record Accepted(Optional<Duration> lastQuery, boolean awaitsWal, boolean readOnly)
      implements LoginAnswer {}

  record Failed(LoginFault fault, String why) implements LoginAnswer {}
}
