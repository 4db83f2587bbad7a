package dev.matriarch.multijvm.bench.footprint;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The CPU time and the memory of all that runs on the members' hosts, except PostgreSQL. */
final class IdleCost {
  private static final Pattern PSS = Pattern.compile("(?m)^Pss: +(\\d+) kB");
  private static final double TICKS_PER_SECOND = 100;

  private final Site site;
  private final Duration window;
  private final int members;

  IdleCost(Site site, boolean isTrial) {
    this.site = site;
    window = Duration.ofSeconds(isTrial ? 1 : 15);
    members = site.hosts().nodes().size();
  }

  void measure(int runs) {
    var _ = site.primary();
    try (var _ = Router.start(site.hosts())) {
      if (site.product() == Product.MATRIARCH) {
        // A young JVM is still compiling, and the first backup runs.
        Await.pause(window.multipliedBy(5));
      }
      for (var run = 0; run < runs; run++) {
        site.add("CPU per member with HAProxy, s a minute", cpuPerMinute() / members);
      }
    }
    for (var run = 0; run < runs; run++) {
      site.add("idle CPU per member, s a minute", cpuPerMinute() / members);
      var kilobytes = processes().stream().mapToLong(IdleCost::kilobytes).sum();
      site.add("idle memory per member (PSS), MiB", kilobytes / 1024.0 / members);
    }
  }

  /** The agents, guardians and etcd members, without their short-lived children. */
  private List<Path> processes() {
    var hosts = site.hosts();
    return hosts.nodes().stream()
        .flatMapToLong(it -> LongStream.of(hosts.processes(it)))
        .boxed()
        .flatMap(it -> ProcessHandle.of(it).stream())
        .filter(it -> it.info().command().filter(IdleCost::isResident).isPresent())
        .map(it -> Path.of("/proc/" + it.pid()))
        .toList();
  }

  private static boolean isResident(String program) {
    return program.matches(".*/(java|etcd|bash|python3)[0-9.]*");
  }

  private double cpuPerMinute() {
    var processes = processes();
    var begun = System.nanoTime();
    var before = processes.stream().mapToLong(IdleCost::ticks).sum();
    Await.pause(window);
    var used = processes.stream().mapToLong(IdleCost::ticks).sum() - before;
    return used / TICKS_PER_SECOND * 60e9 / (System.nanoTime() - begun);
  }

  /** The fields utime, stime, cutime and cstime, so that the programs it has run count too. */
  private static long ticks(Path process) {
    var fields = UncheckedFiles.read(process.resolve("stat")).replaceFirst(".*\\) ", "");
    return Stream.of(fields.split(" ", -1)).skip(11).limit(4).mapToLong(Long::parseLong).sum();
  }

  private static long kilobytes(Path process) {
    return PSS.matcher(UncheckedFiles.read(process.resolve("smaps_rollup")))
        .results()
        .mapToLong(it -> Long.parseLong(it.group(1)))
        .sum();
  }
}
