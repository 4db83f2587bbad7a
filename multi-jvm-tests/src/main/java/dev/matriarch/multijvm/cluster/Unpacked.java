package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.OsProcess;
import java.nio.file.Path;
import java.util.List;

/** Versions of other programs, which the scripts in {@code deploy/lib} unpack for the tests. */
public final class Unpacked {
  private Unpacked() {}

  /**
   * The path that the program's script prints.
   *
   * @throws IllegalStateException if the version cannot be obtained
   */
  public static Path path(String program, String version) {
    var script =
        Path.of(System.getProperty("basedir", ""), "../deploy/lib", program + ".sh")
            .toAbsolutePath()
            .normalize();
    return Path.of(
        OsProcess.require(List.of(script.toString(), version)).lines().toList().getLast());
  }
}
