package dev.matriarch.multijvm.report;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.report.picture.Lane;
import dev.matriarch.multijvm.report.picture.Span;
import dev.matriarch.multijvm.report.picture.SpanStyle;
import dev.matriarch.multijvm.report.picture.Timeline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Writes a run's report directory, with everything needed to analyze and replay the run. */
public final class Report {
  private static final List<List<String>> NETWORK =
      List.of(
          List.of("ip", "-br", "addr"), List.of("nft", "list", "ruleset"), List.of("ss", "-tnoi"));

  private final Path folder;

  /** Makes the folder. */
  public Report(Path folder) throws IOException {
    this.folder = Files.createDirectories(folder);
  }

  public Path folder() {
    return folder;
  }

  public void text(String file, String text) throws IOException {
    Files.writeString(folder.resolve(file), text + System.lineSeparator());
  }

  private void jsonLines(String file, List<?> objects) throws IOException {
    var json = new ObjectMapper();
    try (var writer = Files.newBufferedWriter(folder.resolve(file))) {
      for (var object : objects) {
        writer.write(json.writeValueAsString(object));
        writer.newLine();
      }
    }
  }

  /** Tables and pictures of the recovery times. */
  public void recoveries(String title, List<RoundReport> rounds) throws IOException {
    var recoveries = Recoveries.of(rounds);
    text("recoveries.md", recoveries.table());
    text("recoveries.svg", RecoveryPicture.svg(title, recoveries));
  }

  /** Writes the history, the logs and each node's state. The cluster must still exist. */
  public void episode(Episode episode, TestCluster cluster, AgentRoles roles, String title)
      throws IOException {
    var until = System.nanoTime();
    jsonLines("history.jsonl", episode.history().lines());
    jsonLines("ends.jsonl", episode.ends());
    text("timeline.svg", timeline(episode, cluster, roles, title, until));
    var merged =
        new MergedLog(ZoneId.systemDefault(), episode.history().origin().wall(episode.begun()));
    for (var strike : episode.faults()) {
      merged.add(line(episode.history(), strike.begun(), "begins: " + strike.text()));
      merged.add(line(episode.history(), strike.ended(), "ended: " + strike.text()));
    }
    for (var node : cluster.nodes()) {
      state(node);
      logs(node, clock(episode, node), merged);
    }
    Files.write(folder.resolve("merged.log"), merged.lines().toList());
  }

  private static MergedLog.Line line(History history, long moment, String text) {
    return new MergedLog.Line(history.origin().wall(moment), "chaos", text);
  }

  private void logs(JvmNode node, JumpingClock clock, MergedLog merged) throws IOException {
    Files.write(folder.resolve(node.name() + ".log"), node.log());
    merged.add(node.name() + " agent", node.log(), clock);
    for (var name : List.of("guardian.log", "postgresql.log")) {
      var file = node.stateDir().resolve("control").resolve(name);
      if (Files.exists(file)) {
        var copy = folder.resolve("%s-%s".formatted(node.name(), name));
        Files.write(copy, Files.readAllBytes(file));
        var lines = Files.readAllLines(copy, StandardCharsets.ISO_8859_1);
        merged.add("%s %s".formatted(node.name(), name.replace(".log", "")), lines, clock);
      }
    }
  }

  /** Dumps the node's REST responses, voter state, network state and threads. */
  public void state(JvmNode node) throws IOException {
    var text = new StringBuilder();
    for (var path : List.of("/patroni", "/cluster", "/config", "/failovers", "/explain")) {
      text.append("GET %s%n%s%n%n".formatted(path, node.rest().get(path).body()));
    }
    var votes = node.stateDir().resolve("voter.json");
    text.append(
        "voter.json%n%s%n".formatted(Files.exists(votes) ? Files.readString(votes) : "none"));
    for (var question : NETWORK) {
      text.append(
          "%s%n%s%n"
              .formatted(question, new Launch(question).inside(node.place().namespace()).run()));
    }
    text(node.name() + "-state.txt", text.toString());
    var threads = folder.resolve(node.name() + "-threads.txt").toAbsolutePath().toString();
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    node.agentPid()
        .ifPresent(pid ->
            OsProcess.run(
                List.of("timeout", "10", jcmd, "" + pid, "Thread.dump_to_file", threads)));
  }

  private static JumpingClock clock(Episode episode, JvmNode node) {
    return new JumpingClock(
        episode.faults().stream()
            .flatMap(it -> it.clockJump(node.name(), episode.history().origin()).stream())
            .toList());
  }

  /** Writes the chart of roles, faults and acknowledged writes. */
  public void timeline(
      Episode episode, TestCluster cluster, AgentRoles roles, String title, int number)
      throws IOException {
    text(
        "timeline-%d.svg".formatted(number),
        timeline(episode, cluster, roles, title, System.nanoTime()));
  }

  private static String timeline(
      Episode episode, TestCluster cluster, AgentRoles roles, String title, long until) {
    var lanes = new ArrayList<Lane>();
    for (var node : cluster.nodes()) {
      lanes.add(
          Lane.of(
              node.name(),
              roles.spans(node.name(), episode.begun(), until),
              spans(episode.faults().stream().filter(it -> it.isOf(node.name()))),
              episode.history()));
    }
    var general =
        episode.faults().stream()
            .filter(it -> cluster.nodes().stream().noneMatch(node -> it.isOf(node.name())));
    return new Timeline(title, episode.begun(), until, spans(general), lanes).svg();
  }

  private static List<Span> spans(Stream<FaultReport> strikes) {
    return strikes
        .filter(FaultReport::isDone)
        .map(it ->
            new Span(look(it.scheduled()), it.begun(), it.ended(), it.scheduled().kind().option()))
        .toList();
  }

  private static SpanStyle look(ScheduledFault scheduled) {
    return scheduled.kind().fault() instanceof Fault.Request ? SpanStyle.COMMAND : SpanStyle.FAULT;
  }
}
