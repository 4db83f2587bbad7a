package dev.matriarch.multijvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Runs {@code list} and {@code doctor} as an operator does. */
final class Commands {
  private record Output(int status, List<String> lines) {}

  private final TestCluster cluster;
  private final Set<String> aboutTheSetup = new HashSet<>();

  Commands(TestCluster cluster) {
    this.cluster = cluster;
  }

  /** The test's machine and its lack of TLS cause findings. A condition is never ignored. */
  void ignorePresentFindings(JvmNode host) {
    for (var it : doctor(host)) {
      if (!it.text().matches("[^\t]*\t(cluster|takeover|agent)\t.*")
          && aboutTheSetup.add(kind(it.text()))) {
        System.out.println("ignored from now on: " + it.text());
      }
    }
  }

  List<Complaint> list(JvmNode host) {
    var output = run(host.terminal("list"));
    if (output.status() != 0) {
      return List.of(new Complaint(true, "list failed: " + output.lines()));
    }
    return output.lines().stream()
        .filter(it -> it.matches(" (WARNING|ALARM) .*"))
        .map(it -> new Complaint(it.startsWith(" ALARM"), it.strip()))
        .toList();
  }

  List<Complaint> doctor(JvmNode host) {
    var output = run(host.terminal("doctor", "-f", "tsv"));
    assertThat(output.lines()).as("the output of doctor").anyMatch(it -> it.contains("\tok\t"));
    return output.lines().stream()
        .filter(it ->
            it.matches("[^\t]*\t[^\t]*\t(error|warning|unknown)\t.*")
                && !aboutTheSetup.contains(kind(it)))
        .map(it -> new Complaint(it.contains("\terror\t"), it))
        .toList();
  }

  /** Without amounts, and without the number in a member's name. */
  private static String kind(String finding) {
    return finding.replaceAll("[0-9]", "");
  }

  private Output run(Launch command) {
    var file = cluster.folder().resolve("output");
    UncheckedFiles.write(file, "");
    try (var process = command.start(file)) {
      return new Output(process.awaitExit(TestCluster.TIMEOUT), process.log().lines());
    }
  }
}
