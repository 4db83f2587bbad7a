package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.Matriarch;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.config.source.ConfigurationSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AgentTest {
  @TempDir private Path folder = Path.of("");

  /** The members are configured by address, but each certificate has only a host name. */
  @Test
  void agentsWithCertificatesOfTheirHostsHearEachOther() throws Exception {
    var authority = Authority.root(folder, "root");
    var ports = new int[] {freePort(), freePort()};
    var one = start(authority, "db1.example.com", ports[0]);
    var other = start(authority, "db2.example.com", ports[1]);
    try {
      var found =
          one.actorSelection("pekko://matriarch@127.0.0.1:%d/user".formatted(ports[1]))
              .resolveOne(Duration.ofSeconds(20))
              .toCompletableFuture()
              .join();
      assertThat(one.settings().config().getString("pekko.remote.artery.transport"))
          .isEqualTo("tls-tcp");
      assertThat(found.path().address().getPort()).contains(ports[1]);
    } finally {
      one.terminate();
      other.terminate();
    }
  }

  @Test
  void aStartThatTimesOutExitsWithAFailure() throws Exception {
    var agent = witness("-Dpekko.remote.artery.bind.bind-timeout=1ms").start();

    assertFails(agent, 1, "could not start the agent");
  }

  /** An agent that has a fatal error once it has voted, and whose actors cannot terminate. */
  static final class Doomed {
    private Doomed() {}

    public static void main(String[] arguments) {
      var voter = Path.of(arguments[1]).resolveSibling("volume/state/voter.json");
      var _ =
          Executors.newSingleThreadScheduledExecutor()
              .scheduleWithFixedDelay(
                  () -> {
                    if (Files.exists(voter)) {
                      pool("internal").execute(new Semaphore(0)::acquireUninterruptibly);
                      pool("default")
                          .execute(() -> {
                            throw new OutOfMemoryError("unable to create native thread");
                          });
                    }
                  },
                  1,
                  1,
                  TimeUnit.SECONDS);
      Matriarch.main(arguments);
    }

    private static Executor pool(String name) {
      return Thread.getAllStackTraces().keySet().stream()
          .filter(it -> it.getName().contains(name + "-dispatcher"))
          .map(it -> ((ForkJoinWorkerThread) it).getPool())
          .findFirst()
          .orElseThrow();
    }
  }

  @Tag("operations")
  @Test
  void aFatalErrorEndsTheProcessWithoutTheActors() throws Exception {
    var builder = witness();
    Collections.replaceAll(builder.command(), Matriarch.class.getName(), Doomed.class.getName());
    assertFails(builder.start(), 255, "unable to create native thread");
  }

  @Test
  void aMemberWhoseVolumeIsMissingDoesNotStartAsANewOne() throws Exception {
    var state = Files.createDirectory(folder.resolve("service"));
    var volume = folder.resolve("volume");
    var voter = volume.resolve("state/voter.json");
    var agent = witness();
    agent.environment().put("STATE_DIRECTORY", state.toString());
    runUntil(
        agent,
        () -> {
          try (var markers = Files.newDirectoryStream(state, "member-*")) {
            return markers.iterator().hasNext();
          }
        });

    var unmounted = Files.move(volume, folder.resolve("unmounted"));
    assertFails(agent.start(), 1, "member a has run on this host before");
    assertThat(volume).doesNotExist();

    Files.move(unmounted, volume);
    Files.deleteIfExists(voter); // as after the removal of the cluster
    runUntil(agent, () -> Files.exists(voter));
  }

  private static void runUntil(ProcessBuilder builder, Callable<Boolean> done) throws Exception {
    var agent = builder.start();
    try {
      var deadline = Instant.now().plus(Duration.ofMinutes(2));
      while (!done.call()) {
        assertThat(agent.waitFor(Duration.ofMillis(50))).as("the agent has exited").isFalse();
        assertThat(Instant.now()).isBefore(deadline);
      }
    } finally {
      agent.destroyForcibly().waitFor();
    }
  }

  private static void assertFails(Process agent, int status, String message)
      throws InterruptedException {
    try {
      assertThat(agent.waitFor(Duration.ofMinutes(2))).isTrue();
      assertThat(agent.exitValue()).isEqualTo(status);
      assertThat(agent.inputReader().lines()).anyMatch(it -> it.contains(message));
    } finally {
      agent.destroyForcibly().waitFor();
    }
  }

  private ProcessBuilder witness(String... options) throws IOException {
    var file =
        Files.writeString(
            folder.resolve("witness.yml"),
            """
            {scope: main, name: a, restapi: {listen: '127.0.0.1:%d'},
             cluster: {data_dir: %s/volume/state, members: {a: '127.0.0.1:%d'}}}
            """
                .formatted(freePort(), folder, freePort()));
    var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    command.addAll(List.of(options));
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(Matriarch.class.getName(), "run", file.toString()));
    return new ProcessBuilder(command).redirectErrorStream(true);
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private ActorSystem start(Authority authority, String host, int port)
      throws IOException, InterruptedException {
    var tls = authority.member(host);
    var file =
        Files.writeString(
            folder.resolve(host + ".yml"),
            """
            {scope: main, name: %s, restapi: {listen: 127.0.0.1}, cluster: {data_dir: %s,
              members: {%s: 127.0.0.1:%d}, tls: {certfile: %s, keyfile: %s, cafile: %s}}}\
            """
                .formatted(host, folder, host, port, tls.certFile(), tls.keyFile(), tls.caFile()));
    var source = ConfigurationSource.of(Optional.of(file));
    return switch (AgentFile.read(source)) {
      case AgentFile.Usable(var settings, var opened, var rest, _) ->
          ActorSystem.create(
              "matriarch", PekkoSetup.of(new MemberFile(source, settings, rest), opened));
      case AgentFile.Refused(var problems, _) -> throw new AssertionError(problems);
    };
  }
}
