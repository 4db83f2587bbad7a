package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.status.server.Service;

/**
 * The local server as its clients see it.
 *
 * @param lastSeen what it did when it last answered the status query
 * @param lapses observations in which the primary did not serve
 */
public record Health(Logins logins, Reach reach, Service lastSeen, Streak lapses) {

  public static final Health UNKNOWN =
      new Health(Logins.NONE, Reach.UNKNOWN, Service.AS_OBSERVED, Streak.NONE);

  public Health with(Logins next) {
    return new Health(next, reach, lastSeen, lapses);
  }

  public Health with(Reach next) {
    return new Health(logins, next, lastSeen, lapses);
  }
}
