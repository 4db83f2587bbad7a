package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.BIN;
import static dev.matriarch.postgres.PgFixture.OS_USER;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A process for tests to kill while it takes a base backup that never finishes. */
final class CloningAgent {
  private CloningAgent() {}

  static Process start(PgFixture.Node from, PgFixture.Node to) throws IOException {
    return new ProcessBuilder(
            List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx64m",
                "--enable-native-access=ALL-UNNAMED",
                "-Dtests.postgresql=" + BIN,
                "-cp",
                System.getProperty("java.class.path"),
                CloningAgent.class.getName(),
                to.home().toString(),
                Integer.toString(from.port())))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  /** Takes the home directory of the clone and the port of the source. */
  public static void main(String[] args) {
    var to = new PgFixture.Node("copy", Path.of(args[0]), 0);
    var server = new Endpoint("127.0.0.1", Integer.parseInt(args[1]));
    var source = new BaseBackup.Source(server, PgFixture.REPLICATION, to.name(), Optional.empty());
    var slowly = new TreeMap<>(Map.of("max-rate", List.of("32k")));
    var backup =
        new BaseBackup(
            BIN, TestPrograms.TRAITS, OS_USER, to.dataDir(), to.home(), to.mark(), slowly);
    throw new AssertionError(backup.from(source, PgFixture.watch(server)));
  }
}
