package dev.matriarch.postgres.conf;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.protocol.timeline.ArchivedRange;

/** What a standby is catching up on from the pgBackRest repository. */
public record RepositoryFeed(String stanza, ArchivedRange range, long segmentBytes) {
  private static final String AFTER_CASES = " *) exit 1;; esac; pgbackrest";

  /** Whether a {@code restore_command} is that of a feed. */
  public static boolean isCommand(String setting) {
    return setting.contains(AFTER_CASES);
  }

  /**
   * The {@code restore_command}. It refuses history files, so the standby learns timelines only
   * from the leader. A status above 125, as for a missing program, would stop PostgreSQL.
   */
  public String command() {
    return "case %%f in%s%s --stanza=%s --pg1-path=\"$PWD\" %s %s archive-get %%f %%p || exit 1"
        .formatted(
            RestoreCommandSetting.cases(range.ends(), segmentBytes),
            AFTER_CASES,
            stanza,
            Spool.GET.options(),
            Spool.GET_TIMEOUT);
  }
}
