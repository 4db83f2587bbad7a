package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Files;
import java.util.ArrayList;

/** Kills a host's processes, then deletes its data directory, its voter state, or both. */
public final class Wipes {
  private Wipes() {}

  static FaultOutcome wipe(Fault.Wipe fault, Host host) {
    var node = host.node();
    host.kill();
    var gone = new ArrayList<String>();
    if (fault.data()) {
      UncheckedFiles.delete(node.dataDir());
      gone.add("data");
    }
    if (fault.votes()) {
      // Folders may be mount points, and the logs explain what happened before.
      UncheckedFiles.deleteWhere(
          node.stateDir(), it -> !Files.isDirectory(it) && !it.toString().endsWith(".log"));
      gone.add("votes");
    }
    return FaultOutcome.lasting(
        host, "%s of %s".formatted(String.join(" and ", gone), node), () -> Signals.start(node));
  }

  /** Deletes the data directories that the agent has moved aside, and returns their number. */
  public static int tidy(JvmNode node) {
    var copies =
        UncheckedFiles.list(node.folder()).stream()
            .filter(it -> it.getFileName().toString().matches("data\\..*[.](replaced|failed)"))
            .toList();
    copies.forEach(UncheckedFiles::delete);
    return copies.size();
  }
}
