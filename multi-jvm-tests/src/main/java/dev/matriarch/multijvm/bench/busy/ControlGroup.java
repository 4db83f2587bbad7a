package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A temporary cgroup with one limit. It confines a disturbance to the processes of one host.
 * Closing it returns its processes to the cgroup of this program, from which they came.
 */
public final class ControlGroup implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final String PROCESSES = "cgroup.procs";
  private static final AtomicInteger CREATED = new AtomicInteger();

  private record Limit(String file, String value) {}

  private final Path origin;
  private final Path group;

  private ControlGroup(Path origin, Path group) {
    this.origin = origin;
    this.group = group;
  }

  /** Its processes get the CPU before all others. */
  static ControlGroup withCpuPriority() {
    return create("cpu", new Limit("cpu.shares", "262144"), new Limit("cpu.weight", "10000"));
  }

  /** Limits the memory, including page cache, that its processes allocate from now on. */
  static ControlGroup withMemory(long bytes) {
    var limit = Long.toString(bytes);
    return create(
        "memory", new Limit("memory.limit_in_bytes", limit), new Limit("memory.max", limit));
  }

  /** Limits how fast its processes write to the disk that holds {@code folder}. */
  static ControlGroup withWriteRate(Path folder, long bytesPerSecond) {
    var disk = diskOf(folder);
    return create(
        "blkio",
        new Limit("blkio.throttle.write_bps_device", disk + " " + bytesPerSecond),
        new Limit("io.max", disk + " wbps=" + bytesPerSecond));
  }

  /** Limits how often its processes read from the disk that holds {@code folder}. */
  public static ControlGroup withReadRate(Path folder, int readsPerSecond) {
    var disk = diskOf(folder);
    return create(
        "blkio",
        new Limit("blkio.throttle.read_iops_device", disk + " " + readsPerSecond),
        new Limit("io.max", disk + " riops=" + readsPerSecond));
  }

  private static String diskOf(Path folder) {
    var number = OsProcess.require(List.of("findmnt", "-fno", "MAJ:MIN", "-T", "" + folder));
    var device = Path.of("/sys/dev/block", number.strip());
    if (!Files.exists(device)) {
      throw new IllegalStateException(
          "%s is not on a disk. Set JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=/var/tmp."
              .formatted(folder));
    }
    var isPartition = Files.exists(device.resolve("partition"));
    return lines(device.resolve(isPartition ? "../dev" : "dev")).getFirst();
  }

  private static ControlGroup create(String controller, Limit version1, Limit version2) {
    var name =
        "matriarch-bench-%d-%d".formatted(ProcessHandle.current().pid(), CREATED.incrementAndGet());
    var unified = ROOT;
    for (var line : lines(Path.of("/proc/self/cgroup"))) {
      var fields = line.split(":", 3);
      var own = fields[2].substring(1);
      if (List.of(fields[1].split(",", -1)).contains(controller)) {
        var origin = ROOT.resolve(controller).resolve(own);
        return new ControlGroup(origin, origin.resolve(name)).limited(version1);
      }
      if (fields[1].isEmpty()) {
        unified = ROOT.resolve(own);
      }
    }
    // In version 2, a cgroup that has processes cannot have children with limits.
    var group = unified.equals(ROOT) ? ROOT.resolve(name) : unified.resolveSibling(name);
    return new ControlGroup(unified, group).limited(version2);
  }

  private ControlGroup limited(Limit limit) {
    try {
      Files.createDirectory(group);
      Files.writeString(group.resolve(limit.file()), limit.value());
      return this;
    } catch (IOException e) {
      close();
      throw new IllegalStateException(
          "could not set %s: %s. Enable that cgroup controller."
              .formatted(group.resolve(limit.file()), e),
          e);
    }
  }

  public void add(long... pids) {
    for (var pid : pids) {
      move(Long.toString(pid), group);
    }
  }

  /** The words to put before a command so that it starts in this cgroup. */
  List<String> launcher() {
    return List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", "" + group.resolve(PROCESSES));
  }

  private static void move(String pid, Path to) {
    try {
      Files.writeString(to.resolve(PROCESSES), pid);
    } catch (IOException refused) {
      // The process has exited, or it has real-time priority and needs no share of the CPU.
    }
  }

  @Override
  public synchronized void close() {
    Await.until("the removal of " + group, Duration.ofSeconds(20), this::remove);
  }

  private boolean remove() {
    if (!Files.exists(group)) {
      return true;
    }
    lines(group.resolve(PROCESSES)).forEach(it -> move(it, origin));
    try {
      Files.delete(group);
      return true;
    } catch (IOException notEmptyYet) {
      return false;
    }
  }

  private static List<String> lines(Path file) {
    return UncheckedFiles.read(file).lines().toList();
  }
}
