package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.report.MergedLog;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The logs of all members during one case, with the actions of the sweep. Thread-safe. */
final class CaseLog {
  private record Source(JvmNode node, String program, LogTail tail, List<String> lines) {}

  /** A line of a member's agent or server. */
  record Line(JvmNode node, String text) {}

  private final List<Source> sources = new ArrayList<>();
  private final List<Line> inOrder = new ArrayList<>();
  private final List<MergedLog.Line> actions = new ArrayList<>();

  private final Instant begun = Instant.now();

  CaseLog(TestCluster cluster) {
    for (var node : cluster.nodes()) {
      follow(node, "agent", cluster.logs().resolve(node + ".log"));
      follow(node, "postgresql", node.stateDir().resolve("control/postgresql.log"));
    }
  }

  private void follow(JvmNode node, String program, Path file) {
    sources.add(new Source(node, program, new LogTail(file), new ArrayList<>()));
  }

  Instant begun() {
    return begun;
  }

  /** Collects and returns the new lines. */
  synchronized List<Line> read() {
    var added = new ArrayList<Line>();
    for (var source : sources) {
      for (var text : source.tail().read()) {
        source.lines().add(text);
        added.add(new Line(source.node(), text));
      }
    }
    inOrder.addAll(added);
    return added;
  }

  /** The number of lines so far, for {@link #showing}. */
  synchronized int mark() {
    read();
    return inOrder.size();
  }

  /**
   * The members that have logged a step since a mark, in the order of the calls of {@link #read}.
   */
  synchronized List<JvmNode> showing(Step step, int mark) {
    read();
    var sign = ((Sign.Logged) step.sign()).line().asPredicate();
    return inOrder.stream().skip(mark).filter(it -> sign.test(it.text())).map(Line::node).toList();
  }

  /** A server panics if its WAL is damaged, even when a restart hides the damage. */
  Optional<Line> panic() {
    return first("PANIC: ");
  }

  Optional<Line> refusal() {
    return first(JvmNode.REFUSED);
  }

  boolean hasBegunCopy() {
    return first("running pg_rewind").or(() -> first("creating a replica of")).isPresent();
  }

  private synchronized Optional<Line> first(String part) {
    read();
    return inOrder.stream().filter(it -> it.text().contains(part)).findFirst();
  }

  synchronized void note(String action) {
    actions.add(new MergedLog.Line(Instant.now(), "sweep", action));
  }

  synchronized String merged() {
    read();
    var merged = new MergedLog(ZoneId.systemDefault(), Instant.EPOCH);
    actions.forEach(merged::add);
    sources.forEach(it -> merged.add(it.node() + " " + it.program(), it.lines()));
    return merged.lines().collect(Collectors.joining("\n"));
  }
}
