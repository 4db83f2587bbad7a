package dev.matriarch.replacement;

import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Whether a member can move its data aside, and has room for a clone.
 *
 * @param obstacles see {@link LayoutRules#obstaclesToRestore}
 */
public record CloneSite(List<String> obstacles, List<CloneSpace.Disk> disks) {
  public static CloneSite of(Path dataDir) throws IOException {
    // Nothing has to be moved, and nothing is known about its tablespaces.
    if (PgVersion.majorOf(dataDir).isEmpty()) {
      return new CloneSite(List.of(), List.of());
    }
    return new CloneSite(
        LayoutRules.obstaclesToRestore(DataLayout.of(dataDir)), CloneSpace.disks(dataDir));
  }

  /** Why data of these {@link CloneSpace#sizes} cannot be cloned here. */
  public List<String> problems(Map<String, Long> sizes) {
    var problems = new ArrayList<>(obstacles);
    for (var disk : disks) {
      var needed = disk.needed(sizes);
      if (needed > disk.freeBytes()) {
        problems.add(
            "the clone needs about %d MB beside %s, where %d MB are free. Free some space."
                .formatted(needed >> 20, disk.directory(), disk.freeBytes() >> 20));
      }
    }
    return problems;
  }
}
