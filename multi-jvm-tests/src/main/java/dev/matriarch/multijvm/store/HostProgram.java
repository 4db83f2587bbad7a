package dev.matriarch.multijvm.store;

import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.LogFile;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A program that runs on a host of the network, and can be started again after it has ended. */
final class HostProgram {
  private final Launch launch;
  private final LogFile log;
  private Optional<ChildProcess> process = Optional.empty();

  HostProgram(Place place, List<String> command, Path log) {
    this.launch = new Launch(command).inside(place.namespace()).asService();
    this.log = new LogFile(log);
  }

  static boolean isInstalled(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
        .anyMatch(it -> Files.isExecutable(Path.of(it, program)));
  }

  void start() {
    if (isAlive()) {
      throw new IllegalStateException(
          "%s is already running".formatted(process.orElseThrow().command()));
    }
    process = Optional.of(launch.start(log.path()));
  }

  boolean isAlive() {
    return process.filter(ChildProcess::isAlive).isPresent();
  }

  void signal(String name) {
    process.orElseThrow().signal(name);
  }

  /** Sends a signal that ends it, and waits for that. */
  void end(String signal, Duration timeout) {
    signal(signal);
    process.orElseThrow().awaitExit(timeout);
  }

  /** The end of its output. */
  String log() {
    return "---- " + log.tail(40);
  }
}
