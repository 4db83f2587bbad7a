package dev.matriarch.multijvm.life;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads what a running agent uses of its host. */
final class MemberGauges {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final double KIB = 1024;

  private MemberGauges() {}

  static Map<Gauge, Double> of(JvmNode node, boolean withRestarts) {
    var process = Path.of("/proc/" + node.agentPid().orElseThrow());
    var status = UncheckedFiles.read(process.resolve("status"));
    var files = files(node.stateDir().toFile()).toList();
    var logBytes =
        files.stream()
            .filter(it -> it.getName().matches(".*\\.log(\\.\\d+)?"))
            .mapToLong(File::length)
            .sum();
    var values = new EnumMap<Gauge, Double>(Gauge.class);
    values.put(
        withRestarts ? Gauge.MEMORY_WITH_RESTARTS : Gauge.MEMORY, field(status, "VmRSS") / KIB);
    values.put(Gauge.THREADS, field(status, "Threads"));
    values.put(Gauge.OPEN_FILES, (double) UncheckedFiles.list(process.resolve("fd")).size());
    values.put(Gauge.STATE_FILES, (double) files.size());
    values.put(Gauge.STATE_SIZE, (files.stream().mapToLong(File::length).sum() - logBytes) / KIB);
    values.put(Gauge.LOG_SIZE, logBytes / KIB);
    return values;
  }

  /** Empty with etcd, where members store no record. */
  static Map<Gauge, Double> ofRecord(JvmNode node) {
    var file = node.stateDir().resolve("voter.json").toFile();
    try {
      var record = file.exists() ? JSON.readTree(file).at("/state/accepted/record") : null;
      return record == null || !record.isObject()
          ? Map.of()
          : Map.of(
              Gauge.RECORD_SIZE,
              JSON.writeValueAsBytes(record).length / KIB,
              Gauge.HISTORY,
              (double) record.path("history").size());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static double field(String status, String name) {
    return Pattern.compile("(?m)^%s:\\s+(\\d+)".formatted(name))
        .matcher(status)
        .results()
        .mapToDouble(it -> Double.parseDouble(it.group(1)))
        .findFirst()
        .orElseThrow();
  }

  /** Unlike {@code Files.walk}, this tolerates a file that the agent renames meanwhile. */
  private static Stream<File> files(File tree) {
    var children = tree.listFiles();
    return children == null ? Stream.of(tree) : Stream.of(children).flatMap(MemberGauges::files);
  }
}
