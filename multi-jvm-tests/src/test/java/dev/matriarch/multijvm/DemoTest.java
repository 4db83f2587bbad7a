package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Distribution;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code demo --check} on each of its routes. */
@Tag("clients")
class DemoTest {
  @TempDir private Path scratch = Path.of("");
  @TempDir private Path directory = Path.of("");

  @Test
  void theDemoPoolsOnlyOnRequestAndAvoidsAPortThatIsInUse() throws Exception {
    assertThat(check("--pgbouncer"))
        .contains("switching over", "failed: 0")
        .doesNotContain("warning");
    assertThat(properties()).containsPattern("dsn.libpq=host=127.0.0.1 port=(5002|543\\d\\d) ");

    try (var other = new ServerSocket()) {
      occupy(other, 5000);
      assertThat(check()).contains("port 5000 is in use", "lost: 0").doesNotContain("warning");
    }
    assertThat(properties())
        .contains("route=direct")
        .containsPattern("dsn.libpq=host=127.0.0.1 port=543\\d\\d\n");
    assertThat(directory.resolve("node1/pgbouncer.ini")).doesNotExist();
  }

  @Test
  void withoutHaproxyTheClientsUseAHostList() throws Exception {
    replace("haproxy", "exit 127");

    assertThat(check()).contains("HAProxy is not installed", "lost: 0");
    assertThat(properties()).contains("dsn.libpq=host=127.0.0.1,127.0.0.1,127.0.0.1 ");
  }

  private static void occupy(ServerSocket socket, int port) throws IOException {
    try {
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    } catch (BindException _) {
      // Another program has it, which serves as well.
    }
  }

  private void replace(String program, String script) throws IOException {
    var file = Files.writeString(scratch.resolve(program), "#!/bin/sh\n" + script + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private String properties() throws IOException {
    return Files.readString(directory.resolve("demo.properties"));
  }

  /** Returns the output of a check that has passed. */
  private String check(String... options) throws IOException, InterruptedException {
    var demo = Distribution.program().resolveSibling("../libexec/demo").toString();
    var output = scratch.resolve("output");
    var builder =
        new ProcessBuilder(demo, "--check", "--rounds", "1", "--dir", directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.command().addAll(List.of(options));
    builder.environment().put("MATRIARCH_CACHE_DIR", Distribution.CACHE.toString());
    builder.environment().merge("PATH", scratch + ":", (path, ours) -> ours + path);
    var process = builder.start();
    if (!process.waitFor(15, TimeUnit.MINUTES)) {
      process.destroy();
    }
    assertThat(process.waitFor()).as(Files.readString(output)).isZero();
    return Files.readString(output);
  }
}
