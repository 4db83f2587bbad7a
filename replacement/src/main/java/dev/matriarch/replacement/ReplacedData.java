package dev.matriarch.replacement;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.procedure.FinishStep;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.response.ReplacedDirectories;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directories that restores or upgrades have replaced on this member.
 *
 * @param isReplaced chooses among the directories that were moved aside
 */
public record ReplacedData(PostgresHost host, NodeView view, Choice isReplaced) {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedData.class);

  /** A test of one directory. */
  public interface Choice {
    boolean test(Path directory, ClusterRecord record) throws IOException;
  }

  /** Oldest first. */
  public List<Path> all() throws IOException {
    var found = new ArrayList<Path>();
    for (var directory : host.ownDirectories().beside(host.dataDir())) {
      if (directory.toString().endsWith(".replaced")
          && isReplaced.test(directory, view.record().orElseThrow())) {
        found.add(directory);
      }
    }
    return found;
  }

  /**
   * Fails unless this member runs on the cluster's data, so that it never deletes its only copy.
   */
  private List<Deletion> deletable() throws IOException {
    var obstacle = FinishStep.obstacle(view, host.generationFile().read());
    if (obstacle.isPresent()) {
      throw new StepFailure(obstacle.get());
    }
    var begun =
        host.ownDirectories().beside(host.dataDir()).stream()
            .filter(it -> it.toString().endsWith(".replaced" + MoveAside.DELETING));
    var deletions = new ArrayList<Deletion>();
    for (var directory : Stream.concat(begun, all().stream()).toList()) {
      deletions.add(Deletion.of(directory, host.dataDir()));
    }
    return deletions;
  }

  /** The response of the step {@code replaced}. */
  public String json() throws IOException {
    var directories = new ArrayList<String>();
    var kept = new ArrayList<String>();
    for (var deletion : deletable()) {
      deletion.deleted().forEach(it -> directories.add(it.toString()));
      deletion.kept().forEach(it -> kept.add(it.toString()));
    }
    return ResponseJson.write(new ReplacedDirectories(directories, kept));
  }

  /** Deletes nothing unless all are such directories. */
  public void delete(List<String> directories) throws IOException {
    var named = Deletion.named(deletable(), directories);
    for (var deletion : named) {
      var running = RunningPostmaster.in(deletion.directory());
      if (running.isPresent()) {
        throw new StepFailure(running.get());
      }
    }
    for (var deletion : named) {
      MoveAside.discard(deletion.directory());
      deletion.deleted().forEach(it -> LOG.warn("deleted {}, as requested", it));
    }
  }
}
