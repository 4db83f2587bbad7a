package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerGoal;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.pooler.PoolerState;
import dev.matriarch.protocol.status.pooler.Hold;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Runs the {@link PoolerRules} on a real PgBouncer, through a relay that can fail a step. */
final class FailingAgent implements AutoCloseable {
  enum Fault {
    /** No file can be written during one action. */
    WRITE,
    /** PgBouncer cannot read its file. */
    RELOAD,
    /** The console's connection breaks before a command. */
    COMMAND,
    /** It breaks after PgBouncer has run the command. */
    ANSWER
  }

  /** Runs {@code arm} where its steps may begin to fail. */
  interface Scenario {
    void run(Runnable arm) throws Exception;
  }

  private final TestHost host;
  private final Path socket;
  private final Path relayed;
  private final Path hold;
  private final Fault fault;
  private final boolean dies;
  private final AtomicInteger stepsLeft = new AtomicInteger(-1);
  private final ServerSocketChannel relay = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
  private volatile Optional<String> failed = Optional.empty();
  private volatile boolean isDead;
  private volatile String lastCommand = "";
  private LoginUpkeep logins;
  private ConsoleWork work;
  private PoolerState state;
  private long holds;
  private Duration now = HostClock.now();

  /**
   * @param dies whether another agent takes over after the failure
   */
  FailingAgent(TestHost host, Path socket, Fault fault, boolean dies) throws IOException {
    this.host = host;
    this.socket = socket;
    this.fault = fault;
    this.dies = dies;
    hold = host.root().resolve("hold");
    relayed = host.root().resolve(".s.PGSQL.1");
    relay.bind(UnixDomainSocketAddress.of(relayed));
    Files.setPosixFilePermissions(relayed, PosixFilePermissions.fromString("rwxrwxrwx"));
    Thread.startVirtualThread(this::accept);
    start();
  }

  private void start() {
    var cluster = new LoginUpkeep.Cluster(host.dynamic(), true, Optional.empty());
    logins = new LoginUpkeep(host.postgres, new Problems(), () -> Optional.of(cluster));
    work =
        new ConsoleWork(
            host.postgres,
            relayed,
            new HoldFile(hold, Path.of("/bin/true")),
            logins,
            new DatabaseList(host.postgres, new Problems(), host.agent.pgBouncer()::databases),
            () -> false);
    state = work.initialState();
    isDead = false;
  }

  void restart() {
    work.close();
    start();
  }

  /** Fails the first step, then the second in another run, and so on, until a run has none left. */
  void failEachStep(Scenario scenario) throws Exception {
    var passing = new AtomicInteger();
    do {
      failed = Optional.empty();
      scenario.run(() -> stepsLeft.set(passing.getAndIncrement()));
    } while (failed.isPresent());
    stepsLeft.set(-1);
    assertThat(passing).as("runs").hasValueGreaterThan(1);
  }

  /** The step that has failed. */
  Optional<String> failed() {
    return failed;
  }

  void follow(Endpoint primary) throws IOException {
    run(new PoolerGoal(Optional.of(primary), Optional.empty(), false));
  }

  void pause(Endpoint primary) throws IOException {
    run(
        new PoolerGoal(
            Optional.of(primary), Optional.of(new Hold(++holds, true, Optional.empty())), false));
  }

  /** Until the rules only wait for their next check. A failure may cost two checks. */
  private void run(PoolerGoal goal) throws IOException {
    var checks = 0;
    for (var steps = 0; ; steps++) {
      assertThat(steps).as("steps after a failure of %s", failed).isLessThan(200);
      switch (PoolerRules.next(state, goal, now)) {
        case PoolerAction.Wait(var until) -> {
          if (state.pause().phase() != PoolerState.Phase.PREPARED && checks-- == 0) {
            return;
          }
          now = until;
        }
        case PoolerAction.Work action -> {
          var before = failed;
          perform(action);
          checks = failed.equals(before) ? checks : 2;
        }
      }
    }
  }

  private void perform(PoolerAction.Work action) throws IOException {
    var blocked = List.<Path>of();
    if (!(action instanceof PoolerAction.CountLogins) && fails(Fault.WRITE, action.toString())) {
      blocked =
          Stream.of(
                  hold,
                  AtomicWriter.unfinished(DatabasesFile.of(host.agent).path()),
                  AtomicWriter.unfinished(LoginFiles.of(host.agent).settings()))
              .filter(Files::notExists)
              .toList();
    }
    for (var path : blocked) {
      Files.createDirectories(path.resolve("obstacle"));
    }
    logins.refresh();
    state = PoolerRules.after(state, action, work.perform(action), now);
    for (var path : blocked) {
      Files.delete(path.resolve("obstacle"));
      Files.delete(path);
    }
    if (isDead) {
      restart();
    }
  }

  private boolean fails(Fault kind, String step) {
    if (kind != fault || stepsLeft.getAndDecrement() != 0) {
      return false;
    }
    failed = Optional.of(step);
    isDead = dies;
    return true;
  }

  private void accept() {
    try {
      while (true) {
        var client = relay.accept();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  /** Both sides take turns: each message of psql gets an answer that ends with ReadyForQuery. */
  private void serve(SocketChannel client) {
    try (client;
        var server = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      var message = ByteBuffer.allocate(4096);
      while (client.read(message.clear()) > 0 && (!isDead || fault == Fault.WRITE)) {
        var text = new String(message.array(), 0, message.position(), StandardCharsets.ISO_8859_1);
        var command = text.startsWith("Q") ? text.substring(5, text.length() - 1) : "";
        // The number of repetitions of a poll varies.
        var isStep = !command.isEmpty() && !command.equals(lastCommand);
        lastCommand = command;
        if (isStep && fails(Fault.COMMAND, command)) {
          return;
        }
        var own = host.root().resolve("own.ini");
        var isHidden = command.startsWith("RELOAD") && fails(Fault.RELOAD, command);
        var hidden = isHidden ? Files.move(own, own.resolveSibling("hidden.ini")) : own;
        server.write(message.flip());
        var answer = answer(server);
        Files.move(hidden, own);
        if (isStep && fails(Fault.ANSWER, command)) {
          return;
        }
        client.write(answer);
      }
    } catch (IOException closed) {
      // The agent has closed its console.
    }
  }

  private static ByteBuffer answer(SocketChannel server) throws IOException {
    var answer = ByteBuffer.allocate(1 << 16);
    while (!new String(answer.array(), 0, answer.position(), StandardCharsets.ISO_8859_1)
        .endsWith("Z\0\0\0\5I")) {
      if (server.read(answer) <= 0) {
        throw new IOException("PgBouncer has closed the connection");
      }
    }
    return answer.flip();
  }

  @Override
  public void close() throws IOException {
    work.close();
    relay.close();
    Files.delete(relayed);
  }
}
