package dev.matriarch.protocol.sync;

import java.util.List;
import java.util.Locale;

/** The values of PostgreSQL's {@code synchronous_commit}. */
public final class SynchronousCommit {
  public static final String PARAMETER = "synchronous_commit";

  /** With these, in lowercase, a commit waits for the disks of the synchronous standbys. */
  public static final List<String> WAITING = List.of("on", "true", "yes", "1", "remote_apply");

  private SynchronousCommit() {}

  public static boolean isLowered(String value) {
    return !WAITING.contains(value.strip().toLowerCase(Locale.ROOT));
  }
}
