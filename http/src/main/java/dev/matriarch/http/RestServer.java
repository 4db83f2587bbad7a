package dev.matriarch.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.AsynchronousChannelGroup;
import java.nio.channels.AsynchronousServerSocketChannel;
import java.nio.channels.AsynchronousSocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listener of the REST API. Its own threads answer each {@link PlainCheck}, because the stream
 * that {@link HttpStreams} builds for any other connection costs several times as much.
 */
public final class RestServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RestServer.class);
  private static final int BACKLOG = 1024;
  private static final Duration ACCEPT_RETRY = Duration.ofMillis(250);

  private final ActorSystem system;
  private final Supplier<RestPort> port;
  private final RestHandler handler;
  private final Connections connections;
  private final Duration idleTimeout;
  private final AsynchronousChannelGroup sockets;
  private final AsynchronousServerSocketChannel listener;
  private final InetSocketAddress address;

  @GuardedBy("this")
  private Optional<HttpStreams> streams = Optional.empty();

  private RestServer(ActorSystem system, Supplier<RestPort> port, AgentAccess sources)
      throws IOException {
    this.system = system;
    this.port = port;
    var config = system.settings().config().getConfig("matriarch.rest.pekko.http.server");
    handler = new RestHandler(system, port, sources);
    connections = new Connections(config.getInt("max-connections"));
    idleTimeout = config.getDuration("idle-timeout");
    var listen = port.get().settings().listen();
    address = new InetSocketAddress(InetAddress.getByName(host(listen)), listen.port());
    sockets = socketThreads();
    try {
      listener = AsynchronousServerSocketChannel.open(sockets).bind(address, BACKLOG);
    } catch (IOException e) {
      sockets.shutdownNow();
      throw e;
    }
  }

  /**
   * One is not enough. If the last event of a poll is that of a channel that has just been closed,
   * Java polls again, and leaves the other events to another thread. The listener's may be among
   * them.
   */
  static AsynchronousChannelGroup socketThreads() throws IOException {
    return AsynchronousChannelGroup.withFixedThreadPool(
        2, Thread.ofPlatform().name("rest").daemon().factory());
  }

  /**
   * Listens on {@code restapi.listen}.
   *
   * @param port supplies the current settings; a reload can change all but the listen address
   * @throws BindException with a hint, if the address cannot be bound
   */
  public static RestServer start(
      ClassicActorSystemProvider system, Supplier<RestPort> port, AgentAccess sources)
      throws BindException {
    try {
      var server = new RestServer(system.classicSystem(), port, sources);
      server.accept(false);
      return server;
    } catch (IOException e) {
      throw cannotListen(port.get().settings().listen(), e);
    }
  }

  public InetSocketAddress address() {
    return address;
  }

  /** Stops listening and closes all connections. */
  @Override
  public void close() {
    try {
      listener.close();
      sockets.shutdownNow();
    } catch (IOException e) {
      LOG.warn("could not close the port of the REST API: {}", e.getMessage());
    }
  }

  private void accept(boolean isRetry) {
    var accepted = new ClientSocket.Result<AsynchronousSocketChannel>();
    var _ =
        accepted.whenComplete((channel, failure) -> {
          if (failure == null) {
            try {
              var socket = new ClientSocket(channel);
              connections.opened(socket);
              serve(socket);
            } finally {
              accept(false); // afterward, so that connections are registered in their order
            }
          } else if (listener.isOpen()) {
            if (!isRetry) {
              LOG.warn("could not accept a connection to the REST API: {}", failure.getMessage());
            }
            system.scheduler().scheduleOnce(ACCEPT_RETRY, () -> accept(true), system.dispatcher());
          }
        });
    listener.accept(null, accepted);
  }

  private void serve(ClientSocket socket) {
    var first = socket.read();
    if (!first.isDone()) {
      var timeout =
          system.scheduler().scheduleOnce(idleTimeout, socket::close, system.dispatcher());
      var _ = first.whenComplete((_, _) -> timeout.cancel());
    }
    var _ =
        first
            .thenCompose(bytes -> answer(socket, bytes))
            .whenComplete((staysOpen, failure) -> {
              if (failure == null && staysOpen) {
                serve(socket);
                return;
              }
              socket.close();
              connections.notIdle(socket);
              if (failure != null) {
                LOG.debug("a connection to the REST API has failed: {}", failure.toString());
              }
            });
  }

  /** Completes with whether the connection stays open for another request. */
  private CompletionStage<Boolean> answer(ClientSocket socket, ByteString first) {
    if (first.isEmpty()) {
      return CompletableFuture.completedFuture(false);
    }
    var now = port.get();
    return PlainCheck.parse(first.decodeString(StandardCharsets.ISO_8859_1))
        .filter(_ -> now.tls().isEmpty())
        .map(check -> answer(socket, check, now))
        .orElseGet(() ->
            CompletableFuture.completedFuture(first)
                .thenComposeAsync(_ -> streams().serve(socket, first, now), system.dispatcher())
                .thenApply(_ -> false));
  }

  private CompletionStage<Boolean> answer(ClientSocket socket, PlainCheck check, RestPort now) {
    connections.notIdle(socket);
    return handler
        .handle(check, now)
        .thenCompose(response -> {
          connections.idle(socket);
          return socket.write(response);
        })
        .thenApply(_ -> !check.isLast());
  }

  /** Created on demand, because a restarted leader needs the CPU to renew its lease. */
  private synchronized HttpStreams streams() {
    streams = streams.or(() -> Optional.of(new HttpStreams(system, handler, connections)));
    return streams.orElseThrow();
  }

  /** On a dual-stack host, Java binds 0.0.0.0 for both IPv4 and IPv6. */
  private static String host(Endpoint listen) {
    return ListenAddress.isWildcard(listen.host()) ? "0.0.0.0" : listen.host();
  }

  private static BindException cannotListen(Endpoint listen, Throwable failure) {
    var bindException =
        new BindException(
            "could not bind to %s (restapi.listen): %s. Stop the process that uses the address, or"
                    .formatted(listen, failure.getMessage())
                + " set restapi.listen to an address of this host and a free port.");
    bindException.initCause(failure);
    return bindException;
  }
}
