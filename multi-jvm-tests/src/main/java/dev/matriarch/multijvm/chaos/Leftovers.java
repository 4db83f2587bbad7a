package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds leaked replication slots, files and processes after a run. */
public final class Leftovers {
  /** All that a node keeps outside its data directory, by its path below the node's folder. */
  private static final Pattern KNOWN =
      Pattern.compile(
          "data|state|pgpass|lost[+]found|\\.s\\.PGSQL\\.[0-9]+(\\.lock)?"
              + "|state/(voter\\.json(\\.lock|\\.reserve)?|pgpass|(addresses|members|passwords)\\.json|control)"
              + "|state/(pgbackrest|pg_service)\\.conf|state/control/(events\\.jsonl|started-with)"
              + "|state/control/(guardian\\.(fifo|pid|log)|postgresql\\.log(\\.1)?|reserved-timelines"
              + "|synchronous-standby-names|own-directories|member-slots|replaced-slots|data-volume"
              + "|archived-wal|backlog-start|collations)");

  private static final Pattern HALF_DONE =
      Pattern.compile(
          "data/(pgsql_tmp\\..*|.*(\\.new|\\.tmp|\\.partial)|backup_label|standby\\.signal\\.old)");

  private static final String AGENT = "an agent";

  private static final Map<String, Pattern> PROGRAMS =
      Map.of(
          AGENT,
          Pattern.compile("^\\S*/java .* run /"),
          "a guardian",
          Pattern.compile("^\\S*/bash .*/libexec/guardian "),
          "a postmaster",
          // Excludes the trial start of a failover rehearsal.
          Pattern.compile("^\\S*/postgres -D (?!\\S*/matriarch-start)"));

  private final TestCluster cluster;

  public Leftovers(TestCluster cluster) {
    this.cluster = cluster;
  }

  /** The leaks in a healthy, running cluster, one line each. */
  public List<String> inWholeCluster() {
    var found = new ArrayList<String>();
    for (var node : cluster.nodes()) {
      found.addAll(slots(node));
      found.addAll(files(node));
      found.addAll(processes(node));
    }
    return found;
  }

  /**
   * Allows only slots for other members, which on the primary must be active, and a standby's slot
   * for unarchived WAL.
   */
  private List<String> slots(JvmNode node) {
    if (node.isWitness()) {
      return List.of();
    }
    var others =
        cluster.dataNodes().stream()
            .filter(it -> !it.equals(node))
            .map(JvmNode::name)
            .collect(Collectors.toSet());
    var leads = node.rest().isPrimary();
    var found = new ArrayList<String>();
    for (var slot : node.query("SELECT slot_name || ' ' || active FROM pg_replication_slots")) {
      var words = List.of(slot.split(" ", -1));
      if (!leads && words.getFirst().equals("matriarch_unarchived_wal")) {
        continue;
      }
      if (!others.contains(words.getFirst())) {
        found.add("%s has the slot %s, which is no other member's".formatted(node, slot));
      } else if (leads && !words.getLast().equals("true")) {
        found.add("%s leads and has the slot %s, which nobody uses".formatted(node, slot));
      }
    }
    return List.copyOf(found);
  }

  private static List<String> files(JvmNode node) {
    var root = node.folder();
    var own = Stream.of(root, node.stateDir(), node.stateDir().resolve("control"));
    var data = Stream.of(node.dataDir()).filter(_ -> !node.isWitness());
    return Stream.concat(own, data)
        .flatMap(it -> UncheckedFiles.list(it).stream())
        .map(it -> root.relativize(it).toString())
        .filter(Leftovers::isLeft)
        .map(it -> "%s has the file %s".formatted(node, it))
        .toList();
  }

  /**
   * Whether a file should be gone.
   *
   * @param path below the node's folder
   */
  static boolean isLeft(String path) {
    return path.startsWith("data/")
        ? HALF_DONE.matcher(path).matches()
        : !KNOWN.matcher(path).matches();
  }

  /** Expects exactly one agent and, except on a witness, one guardian and one postmaster. */
  private List<String> processes(JvmNode node) {
    var titles =
        Arrays.stream(cluster.processes(node))
            .mapToObj(OsProcess::title)
            .map(String::strip)
            .toList();
    var found = new ArrayList<String>();
    for (var program : PROGRAMS.entrySet()) {
      var own = titles.stream().filter(it -> program.getValue().matcher(it).find()).toList();
      var due = node.isWitness() && !program.getKey().equals(AGENT) ? 0 : 1;
      if (own.size() != due) {
        found.add("%s has %d times %s: %s".formatted(node, own.size(), program.getKey(), own));
      }
    }
    return found;
  }

  /**
   * Stops all agents cleanly, the leader last, and reports failed stops and remaining processes.
   */
  public List<String> afterStop() {
    var found = new TreeSet<String>();
    var leader = cluster.primary(cluster.nodes());
    Stream.concat(
            cluster.nodes().stream().filter(it -> !leader.equals(Optional.of(it))), leader.stream())
        .forEach(node -> {
          var status = node.stop(Bounds.STOP);
          if (status != 0) {
            found.add("the agent of %s ended with status %d".formatted(node, status));
          }
        });
    for (var node : cluster.nodes()) {
      for (var pid : cluster.processes(node)) {
        found.add("%s has the process %d, %s".formatted(node, pid, OsProcess.title(pid)));
      }
    }
    return List.copyOf(found);
  }
}
