package dev.matriarch.app.agent;

import dev.matriarch.actors.etcd.LeavingFile;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import java.util.Optional;

/**
 * Whether the cluster has switched to the built-in election although the configuration still names
 * etcd.
 */
record EtcdExitStatus(Optional<LeavingNote> note) {

  static EtcdExitStatus of(AgentSettings file) {
    return new EtcdExitStatus(
        file.store().flatMap(_ -> new LeavingFile(file.cluster().dataDir()).atStart()));
  }

  boolean hasLeft() {
    return note.filter(LeavingNote::left).isPresent();
  }

  /** Tells the operator how to update the configuration file; empty while etcd is still in use. */
  Optional<String> warning() {
    return note.filter(LeavingNote::left)
        .map(it ->
            ("the cluster no longer uses etcd, so etcd3 has no effect. Remove that section, and"
                    + " add '%s' to the 'cluster' section.")
                .formatted(it.section()));
  }
}
