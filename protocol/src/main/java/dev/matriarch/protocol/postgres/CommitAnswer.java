package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.Lsn;

/** The result of an attempt to commit on the local primary. */
public sealed interface CommitAnswer {
  /** WAL has reached the disk, by this attempt or since the one before. */
  record Written(Lsn flushed) implements CommitAnswer {}

  /** The server accepts connections, and no session waits for the disk. */
  record Idle(Lsn flushed) implements CommitAnswer {}

  /** The server is starting, stopping, recovering from a crash, or not a primary. */
  record NotServing(String why) implements CommitAnswer {}

  /** The server rejected the attempt for a reason unrelated to commits. */
  record Refused(String why) implements CommitAnswer {}

  record Failed(WritePath.Fault fault, String why) implements CommitAnswer {
    public static final Failed CONNECTING =
        new Failed(WritePath.Fault.SILENT, "a new connection gets no response");
    public static final Failed COMMITTING =
        new Failed(WritePath.Fault.HANGING, "a commit does not return");
  }

  static CommitAnswer of(LoginAnswer.Failed failure) {
    var why = failure.why();
    return switch (failure.fault()) {
      case NOT_SERVING -> new NotServing(why);
      case REFUSED, OVERLOADED -> new Refused(why);
      case DISK_FULL -> new Failed(WritePath.Fault.FULL, why);
      case SILENT -> new Failed(WritePath.Fault.SILENT, why);
      case MISSING_LIBRARY, BROKEN, DAMAGED -> new Failed(WritePath.Fault.BROKEN, why);
    };
  }
}
