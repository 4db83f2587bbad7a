package dev.matriarch.config.settings;

import java.util.List;

/** A way to make a replica. */
public sealed interface ReplicaMethod {

  /** By pg_basebackup, from the leader. */
  record Copy() implements ReplicaMethod {}

  /**
   * By a program of the operator, which fills the data directory from a backup, say.
   *
   * @param name in the configuration
   * @param words the program and its own arguments
   * @param takesParameters whether it is told where the data go and where the leader is
   * @param needsLeader false with {@code no_leader}
   * @param parameters further ones, {@code --retries=2}
   */
  record Script(
      String name,
      List<String> words,
      boolean takesParameters,
      boolean needsLeader,
      List<String> parameters)
      implements ReplicaMethod {
    public Script {
      words = List.copyOf(words);
      parameters = List.copyOf(parameters);
    }
  }
}
