package dev.matriarch.actors.restore;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.data.MoveAside;
import dev.matriarch.actors.postgres.file.GenerationFile;
import dev.matriarch.actors.postgres.process.ControlFile;
import dev.matriarch.actors.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The data directories that restores have replaced on this member. They are the way back. */
record ReplacedData(PostgresHost host, NodeView view) {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedData.class);

  /**
   * Fails unless this member runs on the cluster's data, so that it never deletes its only copy.
   */
  List<Path> find() throws IOException {
    var record = view.record().orElseThrow();
    if (view.self().state() != PgState.RUNNING
        || !record.isOfGeneration(host.generationFile().read())) {
      throw new RestoreFailure(
          "PostgreSQL is not running on the restored data yet. Wait until `matriarch list` shows"
              + " it.");
    }
    var found = new ArrayList<Path>();
    for (var directory : new MoveAside(host.dataDir()).earlier()) {
      var control = ControlFile.read(directory);
      if (directory.toString().endsWith(".replaced")
          && control.isPresent()
          && RestoreRules.isReplaced(
              record, control.get().systemIdentifier(), new GenerationFile(directory).read())) {
        found.add(directory);
      }
    }
    return found;
  }

  /** Deletes nothing unless all are such directories. */
  void delete(List<String> directories) throws IOException {
    var known = find().stream().map(Path::toString).toList();
    for (var directory : directories) {
      if (!known.contains(directory)) {
        throw new RestoreFailure("%s is not data that a restore has replaced".formatted(directory));
      }
      var running = RunningPostmaster.in(Path.of(directory));
      if (running.isPresent()) {
        throw new RestoreFailure(running.get());
      }
    }
    for (var directory : Set.copyOf(directories)) {
      MoveAside.delete(Path.of(directory));
      LOG.warn("deleted {}, as requested", directory);
    }
  }
}
