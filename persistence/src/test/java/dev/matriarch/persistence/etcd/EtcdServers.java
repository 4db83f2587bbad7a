package dev.matriarch.persistence.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.matriarch.config.settings.EtcdSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Real etcd servers, which know each other. Each process that runs tests has a loopback address of
 * its own, so that their ports are nobody else's.
 */
final class EtcdServers implements AutoCloseable {
  static final String PREFIX = "/service/trial/";

  private static final Path MEMORY = Path.of("/dev/shm");
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String ADDRESS = address(ProcessHandle.current().pid());

  private static int ports = 2379;

  private final Path folder;
  private final String scheme;
  private final List<String> options;
  private final List<Member> members = new ArrayList<>();

  private record Member(String name, int client, int peer, List<Process> lives) {
    Process process() {
      return lives.getLast();
    }
  }

  private EtcdServers(Path folder, String scheme, List<String> options) {
    this.folder = folder;
    this.scheme = scheme;
    this.options = options;
  }

  /** A process's number has 22 bits. */
  private static String address(long pid) {
    return "127.%d.%d.%d".formatted(64 + (pid >> 16), (pid >> 8) & 0xff, pid & 0xff);
  }

  /** The test is skipped where there is no etcd. */
  static EtcdServers start(int members) throws IOException {
    return start(members, "http", List.of());
  }

  /**
   * As {@link #start(int)}.
   *
   * @param scheme of the ports for clients
   * @param options further ones of etcd
   */
  static EtcdServers start(int members, String scheme, List<String> options) throws IOException {
    assumeTrue(isInstalled(), "there is no etcd here: apt-get install etcd-server");
    var folder = Files.createTempDirectory(Files.isWritable(MEMORY) ? MEMORY : tmp(), "etcd");
    var servers = new EtcdServers(folder, scheme, options);
    try {
      IntStream.rangeClosed(1, members).forEach(servers::add);
      servers.members.forEach(servers::start);
      servers.awaitAnswer();
      return servers;
    } catch (RuntimeException | Error e) {
      servers.close();
      throw e;
    }
  }

  private static Path tmp() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  private static boolean isInstalled() {
    return List.of(System.getenv("PATH").split(":", -1)).stream()
        .anyMatch(it -> Files.isExecutable(Path.of(it, "etcd")));
  }

  private void add(int number) {
    synchronized (EtcdServers.class) {
      members.add(new Member("e" + number, ports++, ports++, new ArrayList<>()));
    }
  }

  static String host() {
    return ADDRESS;
  }

  private void start(Member member) {
    var client = "%s://%s:%d".formatted(scheme, ADDRESS, member.client());
    var command = new ArrayList<>(List.of("etcd", "--name", member.name()));
    command.addAll(List.of("--data-dir", folder.resolve(member.name()).toString()));
    command.addAll(List.of("--listen-client-urls", client, "--advertise-client-urls", client));
    command.addAll(List.of("--listen-peer-urls", peer(member)));
    command.addAll(List.of("--initial-advertise-peer-urls", peer(member)));
    command.addAll(
        List.of(
            "--initial-cluster",
            members.stream()
                .map(it -> it.name() + "=" + peer(it))
                .collect(Collectors.joining(","))));
    command.addAll(List.of("--logger", "zap", "--log-level", "warn"));
    command.addAll(options);
    try {
      member
          .lives()
          .add(
              new ProcessBuilder(command)
                  .redirectErrorStream(true)
                  .redirectOutput(ProcessBuilder.Redirect.appendTo(log(member).toFile()))
                  .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String peer(Member member) {
    return "http://%s:%d".formatted(ADDRESS, member.peer());
  }

  private Path log(Member member) {
    return folder.resolve(member.name() + ".log");
  }

  private void awaitAnswer() {
    for (var member : members) {
      await(
          "an answer of " + member.name(),
          () -> {
            assertThat(member.process().isAlive()).as(logs()).isTrue();
            // As a client without certificate and name sees it: somebody listens.
            try (var socket = new Socket(ADDRESS, member.client())) {
              return socket.isConnected();
            } catch (IOException e) {
              return false;
            }
          });
    }
  }

  /** Looks again and again until something is so. */
  static void await(String what, BooleanSupplier condition) {
    var begin = System.nanoTime();
    while (!condition.getAsBoolean()) {
      assertThat(Duration.ofNanos(System.nanoTime() - begin)).as(what).isLessThan(PATIENCE);
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
    }
  }

  List<URI> clients() {
    return members.stream()
        .map(it -> URI.create("%s://%s:%d".formatted(scheme, ADDRESS, it.client())))
        .toList();
  }

  /** How an agent reaches them that needs nothing else. */
  EtcdSettings settings() {
    return settings(clients());
  }

  static EtcdSettings settings(List<URI> members) {
    return new EtcdSettings(
        PREFIX,
        members,
        Optional.empty(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        EtcdSettings.Verification.FULL);
  }

  /** The place of the leader in {@link #clients}. */
  int leader() {
    for (var member = 0; member < members.size(); member++) {
      var status = post(member, "/v3/maintenance/status", "{}");
      if (status.path("leader").equals(status.path("header").path("member_id"))) {
        return member;
      }
    }
    throw new AssertionError("etcd has no leader\n" + logs());
  }

  /** Asks one member by HTTP; it has to do it. */
  JsonNode post(int member, String path, String body) {
    try (var http = HttpClient.newHttpClient()) {
      var answer =
          http.send(
              HttpRequest.newBuilder(URI.create(clients().get(member) + path))
                  .POST(HttpRequest.BodyPublishers.ofString(body))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
      return new JsonMapper().readTree(answer.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  void freeze(int member) {
    signal("STOP", member);
  }

  void thaw(int member) {
    signal("CONT", member);
  }

  private void signal(String signal, int member) {
    var pid = Long.toString(members.get(member).process().pid());
    try {
      assertThat(new ProcessBuilder("kill", "-" + signal, pid).start().waitFor()).isZero();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** As a power failure does it. */
  void kill(int member) {
    members.get(member).process().destroyForcibly().onExit().join();
  }

  void startAgain(int member) {
    start(members.get(member));
    awaitAnswer();
  }

  /** Starts a member that was killed with an empty data directory, and the same name and URLs. */
  void startEmpty(int member) throws IOException {
    var name = members.get(member).name();
    Files.move(folder.resolve(name), folder.resolve(name + ".old"));
    startAgain(member);
  }

  private String logs() {
    return members.stream()
        .map(it -> {
          try {
            return Files.readString(log(it));
          } catch (IOException e) {
            return e.toString();
          }
        })
        .collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    members.stream()
        .flatMap(it -> it.lives().stream())
        .forEach(it -> it.destroyForcibly().onExit().join());
    try (var files = Files.walk(folder)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
