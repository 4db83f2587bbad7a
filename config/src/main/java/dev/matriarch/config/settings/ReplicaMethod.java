package dev.matriarch.config.settings;

import java.util.List;

/** An entry of {@code create_replica_methods}. */
public sealed interface ReplicaMethod {

  /** Clones with pg_basebackup. */
  record Copy() implements ReplicaMethod {}

  /**
   * A user script fills the data directory, for example from a backup.
   *
   * @param name the method's name in the configuration
   * @param words the program and its arguments
   * @param takesParameters whether the data directory and the leader's address are passed to it
   * @param needsLeader false with {@code no_leader}
   * @param parameters additional arguments, such as {@code --retries=2}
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
