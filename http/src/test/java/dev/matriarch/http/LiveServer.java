package dev.matriarch.http;

import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.event.EventLog;
import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Allowlist;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.server.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/** A real server on a free port of the loopback, whose view the test can change. */
public final class LiveServer implements AutoCloseable {
  private static final int READ_TIMEOUT_MS = 60_000;

  private final ActorTestKit kit;
  private final RestServer server;
  private final AtomicReference<Optional<NodeView>> view;

  private LiveServer(
      ActorTestKit kit, RestServer server, AtomicReference<Optional<NodeView>> view) {
    this.kit = kit;
    this.server = server;
    this.view = view;
  }

  static LiveServer start(NodeView first) throws Exception {
    return start(first, ServerTokens.ORIGINAL, Map.of());
  }

  static LiveServer start(NodeView first, String config) throws Exception {
    return start(first, ServerTokens.ORIGINAL, Map.of(), newKit(config));
  }

  static LiveServer start(NodeView first, ServerTokens tokens, Map<String, String> extraHeaders)
      throws Exception {
    return start(first, tokens, extraHeaders, newKit(""));
  }

  private static LiveServer start(
      NodeView first, ServerTokens tokens, Map<String, String> extraHeaders, ActorTestKit kit)
      throws Exception {
    try {
      var view = new AtomicReference<>(Optional.of(first));
      var settings = settings(freePort(), tokens, extraHeaders);
      var server =
          RestServer.start(
              kit.system(), () -> new RestPort(settings, Optional.empty()), sources(view));
      return new LiveServer(kit, server, view);
    } catch (Exception e) {
      kit.shutdownTestKit();
      throw e;
    }
  }

  public static ActorTestKit newKit(String config) {
    // Disable remoting, so that only the REST port is bound.
    var alone = "pekko.actor.provider = local\n" + config;
    var own = ConfigFactory.parseString(alone).withFallback(ConfigFactory.load());
    return ActorTestKit.create("rest", own);
  }

  static RestApiSettings settings(int port, ServerTokens tokens, Map<String, String> extraHeaders) {
    var listen = new Endpoint("127.0.0.1", port);
    return new RestApiSettings(
        listen,
        listen,
        Optional.empty(),
        Allowlist.ANYWHERE,
        Optional.empty(),
        extraHeaders,
        tokens,
        true,
        ClientTls.DEFAULT);
  }

  static AgentAccess sources(AtomicReference<Optional<NodeView>> view) {
    return sources(view::get);
  }

  public static AgentAccess sources(Supplier<Optional<NodeView>> view) {
    return sources(view, Optional::empty);
  }

  /** An agent whose standby reports the given WAL positions. */
  public static AgentAccess sources(
      Supplier<Optional<NodeView>> view, Supplier<Optional<Progress>> progress) {
    return sources(
        view,
        progress,
        request -> {
          throw new AssertionError("nobody was to be asked: " + request);
        });
  }

  public static AgentAccess sources(
      Supplier<Optional<NodeView>> view,
      Function<OperatorRequest, CompletionStage<OperatorAnswer>> switchover) {
    return sources(view, Optional::empty, switchover);
  }

  private static AgentAccess sources(
      Supplier<Optional<NodeView>> view,
      Supplier<Optional<Progress>> progress,
      Function<OperatorRequest, CompletionStage<OperatorAnswer>> switchover) {
    return new AgentAccess(
        Views.IDENTITY,
        view,
        () -> Views.NOW,
        () -> CompletableFuture.completedFuture(progress.get()),
        () -> Views.DYNAMIC,
        switchover,
        () -> {},
        () -> CompletableFuture.completedStage(OperatorAnswer.notPossible("no launcher")),
        Optional.empty(),
        Map::of,
        () -> CompletableFuture.completedStage(Answer.text(501, "no host checks")),
        _ -> CompletableFuture.completedFuture(OperatorAnswer.agentIsStarting()),
        _ -> CompletableFuture.completedFuture(Answer.text(404, "no certificates")),
        new EventLog(_ -> {}));
  }

  public static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  int port() {
    return server.address().getPort();
  }

  void show(NodeView next) {
    view.set(Optional.of(next));
  }

  Connection connect() throws IOException {
    return new Connection(new Socket(server.address().getAddress(), port()));
  }

  /** Sends bytes on a connection of their own and reads until the server closes it. */
  String exchange(String request) throws IOException {
    try (var connection = connect()) {
      connection.send(request);
      return connection.rest();
    }
  }

  @Override
  public void close() {
    try {
      server.close();
    } finally {
      kit.shutdownTestKit();
    }
  }

  /** A client's side of a connection. */
  public static final class Connection implements AutoCloseable {
    private final Socket socket;
    private final InputStream in;

    public Connection(Socket socket) throws IOException {
      this.socket = socket;
      socket.setSoTimeout(READ_TIMEOUT_MS);
      in = socket.getInputStream();
    }

    public void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public String rest() throws IOException {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Whether the server closes or resets the connection without sending more data. */
    boolean ends() throws IOException {
      socket.setSoTimeout(5_000); // with a longer wait, the server could end it for being idle
      try {
        return in.read() < 0;
      } catch (SocketTimeoutException e) {
        return false;
      } catch (SocketException e) {
        return true;
      }
    }

    /** Reads the status line and headers of one response. */
    String head() throws IOException {
      var head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        var next = in.read();
        if (next < 0) {
          throw new IOException("closed after: " + head);
        }
        head.append((char) next);
      }
      return head.toString();
    }

    /** Reads up to and including the given text. */
    String until(String end) throws IOException {
      var text = new StringBuilder();
      while (text.length() < end.length()
          || text.lastIndexOf(end) != text.length() - end.length()) {
        var next = in.read();
        if (next < 0) {
          throw new IOException("closed after: " + text);
        }
        text.append((char) next);
      }
      return text.toString();
    }

    String body(int bytes) throws IOException {
      return new String(in.readNBytes(bytes), StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
