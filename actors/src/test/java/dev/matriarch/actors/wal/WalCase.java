package dev.matriarch.actors.wal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** A state of the WAL, the server that has it, and what the cluster does next. */
record WalCase(WalState state, Server server, Election election, Leader leader) {
  enum Server {
    STANDBY,
    PAUSED_STANDBY,
    /** It is replaying a bulk load when it is fenced. */
    LAGGING_STANDBY,
    STOPPED_STANDBY,
    CRASHED_STANDBY,
    CRASHED_PRIMARY,
    /** It has a {@code backup_label}, and has never been started. */
    BASE_BACKUP;

    boolean isRunning() {
      return this == STANDBY || hasBacklog();
    }

    boolean hasBacklog() {
      return this == PAUSED_STANDBY || this == LAGGING_STANDBY;
    }
  }

  enum Election {
    /** The member is fenced, and reports its position. */
    VOTED,
    /** The member only learns the result. */
    MISSED,
    ASYNCHRONOUS
  }

  enum Leader {
    /** The member itself is promoted. */
    SELF,
    /** It first fetches the rest of the WAL from another standby. */
    SELF_AFTER_FETCH,
    /** That standby accepts no connections, so its agent sends the WAL. */
    SELF_AFTER_COPY,
    /** Another server is promoted with the same complete records. */
    EQUAL,
    AHEAD,
    BEHIND,
    /** The primary that wrote the WAL is back, and has lost nothing. */
    UNCHANGED,
    /** That primary has crashed at the same byte, and continues its timeline. */
    RESTARTED
  }

  /** Every combination that can occur. */
  static List<WalCase> all() {
    var all = new ArrayList<WalCase>();
    for (var state : WalState.values()) {
      for (var server : Server.values()) {
        for (var election : Election.values()) {
          for (var leader : Leader.values()) {
            all.add(new WalCase(state, server, election, leader));
          }
        }
      }
    }
    return all.stream().filter(it -> it.serverIsPossible() && it.leaderIsPossible()).toList();
  }

  /** For each state: a vote of a running server, one of a stopped server, and a case without. */
  static List<WalCase> sample(Random random) {
    var all = new ArrayList<>(all());
    Collections.shuffle(all, random);
    var kinds = new HashSet<List<Object>>();
    return all.stream()
        .filter(it -> kinds.add(List.of(it.state, it.votes(), it.votes() && it.server.isRunning())))
        .sorted(Comparator.comparing(WalCase::state))
        .toList();
  }

  boolean votes() {
    return election == Election.VOTED;
  }

  private boolean serverIsPossible() {
    if (state == WalState.BEFORE_LOST_PAGE) {
      return server == Server.CRASHED_STANDBY || server == Server.CRASHED_PRIMARY;
    }
    return switch (server) {
      case STANDBY, STOPPED_STANDBY, CRASHED_STANDBY -> true;
      case PAUSED_STANDBY, LAGGING_STANDBY ->
          !state.isDuringTimelineSwitch() && state != WalState.AFTER_FORK;
      case CRASHED_PRIMARY, BASE_BACKUP -> !state.isDuringTimelineSwitch();
    };
  }

  private boolean leaderIsPossible() {
    return switch (leader) {
      case SELF -> election != Election.MISSED;
      case SELF_AFTER_FETCH, SELF_AFTER_COPY -> votes();
      case EQUAL, AHEAD, BEHIND -> true;
      case UNCHANGED ->
          server != Server.CRASHED_PRIMARY && state != WalState.HISTORY_FILE_PAST_FORK;
      case RESTARTED -> server != Server.CRASHED_PRIMARY && state.endsWithPartlyFlushedRecord();
    };
  }

  @Override
  public String toString() {
    return "%s/%s/%s/%s".formatted(state, server, election, leader).toLowerCase(Locale.ROOT);
  }
}
