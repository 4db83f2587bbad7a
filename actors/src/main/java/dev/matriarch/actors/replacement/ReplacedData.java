package dev.matriarch.actors.replacement;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.data.MoveAside;
import dev.matriarch.actors.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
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
    for (var directory : new MoveAside(host.dataDir()).earlier()) {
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
  private List<String> deletable() throws IOException {
    if (view.self().state() != PgState.RUNNING
        || !view.record().orElseThrow().isOfGeneration(host.generationFile().read())) {
      throw new StepFailure(
          "PostgreSQL is not running on the new data yet. Wait until `matriarch list` shows it.");
    }
    var begun =
        new MoveAside(host.dataDir())
            .earlier().stream().filter(it -> it.toString().endsWith(MoveAside.DELETING));
    return Stream.concat(begun, all().stream()).map(Path::toString).toList();
  }

  /** The response of the step {@code replaced}. */
  public String json() throws IOException {
    var json = JsonNodeFactory.instance.objectNode();
    deletable().forEach(json.putArray("directories")::add);
    return json.toString();
  }

  /** Deletes nothing unless all are such directories. */
  public void delete(List<String> directories) throws IOException {
    var known = deletable();
    for (var directory : directories) {
      if (!known.contains(directory)) {
        throw new StepFailure("%s is not data that this command has replaced".formatted(directory));
      }
      var running = RunningPostmaster.in(Path.of(directory));
      if (running.isPresent()) {
        throw new StepFailure(running.get());
      }
    }
    for (var directory : Set.copyOf(directories)) {
      MoveAside.discard(Path.of(directory));
      LOG.warn("deleted {}, as requested", directory);
    }
  }
}
