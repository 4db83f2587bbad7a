package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.WalName;

/**
 * Decides about a file on which the archiver keeps failing. PostgreSQL archives nothing else
 * meanwhile, so a file that can never be accepted has to leave the queue. A failure alone does not
 * show that: the archive may be full or unreachable.
 */
public final class RefusalRules {
  /** What reading the archive has shown. */
  public enum Copy {
    IDENTICAL,
    DIFFERENT,
    /** The archive returns other files, but not this one. */
    ABSENT,
    UNKNOWN
  }

  /** What {@code archive_command} runs. */
  public enum Command {
    /**
     * Nothing but pgBackRest, which accepts an identical duplicate and overwrites a history file.
     */
    PGBACKREST,
    /** pgBackRest and something else, so that its repository shows only a part of the result. */
    WITH_PGBACKREST,
    OTHER
  }

  /** What has happened before the refusal. */
  public enum Past {
    /** The server has archived nothing since its start, which may have interrupted a command. */
    RESTARTED,
    /** The file was refused before, and the archive has accepted a segment in between. */
    OVERTAKEN,
    ORDINARY
  }

  /**
   * What is known about the file.
   *
   * @param timeline of the primary
   * @param blocksSegment whether another segment is queued
   */
  public record Refusal(
      String file, int timeline, Command command, Copy copy, Past past, boolean blocksSegment) {}

  public enum Action {
    /** The archiver keeps trying. */
    WAIT,
    /** The file stays unarchived, and is queued again once the archive has accepted a segment. */
    DEFER,
    /** The file counts as archived, and no recovery will miss it. */
    SKIP,
    /** The file counts as archived, but the archive may have a gap, so the agent keeps a copy. */
    SET_ASIDE
  }

  public record Decision(Action action, String reason) {}

  private RefusalRules() {}

  /** Whether {@link Refusal#copy} can change the decision. */
  public static boolean dependsOnCopy(String file) {
    return !WalName.isPartial(file);
  }

  public static Decision decide(Refusal refusal) {
    if (WalName.isPartial(refusal.file())) {
      return new Decision(Action.SKIP, "the next timeline's first segment has the same WAL");
    }
    if (refusal.command() == Command.PGBACKREST) {
      return refusal.copy() == Copy.DIFFERENT && WalName.isSegment(refusal.file())
          ? conflict(refusal.file())
          : new Decision(Action.WAIT, "pgBackRest does not refuse a duplicate");
    }
    return ofOtherCommand(refusal);
  }

  /** It may refuse to overwrite a file, as the example in PostgreSQL's manual does. */
  private static Decision ofOtherCommand(Refusal refusal) {
    var file = refusal.file();
    var isInherited = WalName.timeline(file) < refusal.timeline();
    var isOvertaken = refusal.past() == Past.OVERTAKEN;
    if (refusal.copy() == Copy.ABSENT) {
      return new Decision(Action.WAIT, "the archive does not have it");
    }
    var isExplained = isOvertaken || (isInherited && refusal.command() == Command.OTHER);
    if (refusal.copy() == Copy.IDENTICAL && isExplained) {
      return new Decision(Action.SKIP, "the archive has an identical file");
    }
    if (isOvertaken) {
      return ofOvertaken(refusal);
    }
    if (refusal.copy() == Copy.UNKNOWN
        && refusal.past() != Past.RESTARTED
        && !isInherited
        && WalName.isSegment(file)) {
      return new Decision(Action.WAIT, "no other command can have archived it");
    }
    return refusal.blocksSegment()
        ? new Decision(Action.DEFER, "the archive may already have it")
        : new Decision(Action.WAIT, "no other segment can show that the archive works");
  }

  private static Decision ofOvertaken(Refusal refusal) {
    var file = refusal.file();
    if (!WalName.isSegment(file) && !WalName.isHistory(file)) {
      return new Decision(Action.SKIP, "no recovery reads a backup history file");
    }
    return refusal.copy() == Copy.DIFFERENT
        ? conflict(file)
        : new Decision(
            Action.SET_ASIDE,
            "archive_command refused %s, which the archive may already have".formatted(file));
  }

  private static Decision conflict(String file) {
    return new Decision(Action.SET_ASIDE, "the archive already has a different " + file);
  }
}
