package dev.matriarch.replacement;

import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.Mounts;
import dev.matriarch.postgres.data.MoveAside;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What deleting a data directory that was moved aside would do.
 *
 * @param deleted the directory, its WAL directory, and its part of each tablespace location
 * @param kept the operator's files in those that it links to
 */
record Deletion(Path directory, List<Path> deleted, List<Path> kept) {
  /** Fails if any of it is in use, or has a file system mounted in it. */
  static Deletion of(Path directory, Path dataDir) throws IOException {
    var deleted = new ArrayList<>(List.of(directory));
    var kept = new ArrayList<Path>();
    for (var linked : MoveAside.movedWith(directory)) {
      deleted.addAll(linked.ownDirectories());
      kept.addAll(linked.foreign());
    }
    var inUse = new ArrayList<>(List.of(dataDir.toRealPath()));
    for (var linked : LinkedDirectory.of(dataDir)) {
      inUse.addAll(linked.ownDirectories());
    }
    for (var each : deleted) {
      if (inUse.stream().anyMatch(it -> it.startsWith(each))) {
        throw new StepFailure("%s has files that %s uses".formatted(each, dataDir));
      }
      var mounts = Mounts.read().within(each);
      if (!mounts.isEmpty()) {
        throw new StepFailure(
            "%s is a mount point. Unmount it first.".formatted(mounts.getFirst()));
      }
    }
    return new Deletion(directory, deleted, kept);
  }

  /** Those of {@code all} that the operator has named. Fails unless each is named completely. */
  static List<Deletion> named(List<Deletion> all, List<String> names) {
    var chosen = all.stream().filter(it -> names.contains(it.directory.toString())).toList();
    var paths = chosen.stream().flatMap(it -> it.deleted.stream()).map(Path::toString).toList();
    for (var name : names) {
      if (!paths.contains(name)) {
        throw new StepFailure("%s is not data that this command has replaced".formatted(name));
      }
    }
    for (var path : paths) {
      if (!names.contains(path)) {
        throw new StepFailure("%s would be deleted too, but was not named".formatted(path));
      }
    }
    return chosen;
  }
}
