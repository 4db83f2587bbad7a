package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.VerifyClient;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.protocol.model.Endpoint;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.TLSClosing;
import org.apache.pekko.stream.TLSProtocol.SendBytes;
import org.apache.pekko.stream.TLSProtocol.SessionBytes;
import org.apache.pekko.stream.TLSProtocol.SslTlsInbound;
import org.apache.pekko.stream.TLSProtocol.SslTlsOutbound;
import org.apache.pekko.stream.javadsl.BidiFlow;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.TLS;
import org.apache.pekko.stream.javadsl.Tcp;
import org.apache.pekko.util.ByteString;

/**
 * The HTTP server of the REST API.
 *
 * <p>It does not use Pekko's routing DSL, whose classes would cost memory for only a few paths. It
 * attaches Pekko's HTTP layer to the TCP stream itself, because {@link HostHeaderFix} must see the
 * bytes first.
 */
public final class RestServer {
  /** The record type with which every TLS connection starts, and no HTTP request. */
  private static final byte TLS_HANDSHAKE = 22;

  private static final BidiFlow<SslTlsOutbound, ByteString, ByteString, SslTlsInbound, NotUsed>
      PLAIN_TEXT = plainText();

  private static final BidiFlow<
          SslTlsOutbound, SslTlsOutbound, SslTlsInbound, SslTlsInbound, NotUsed>
      WITH_HOST =
          BidiFlow.fromFlows(
              Flow.create(),
              Flow.<SslTlsInbound>create()
                  .statefulMapConcat(() -> {
                    var fix = new HostHeaderFix();
                    return it -> withHost(fix, it);
                  }));

  private final Tcp.ServerBinding binding;
  private final SharedKillSwitch connections;

  private RestServer(Tcp.ServerBinding binding, SharedKillSwitch connections) {
    this.binding = binding;
    this.connections = connections;
  }

  /**
   * Listens on {@code restapi.listen}.
   *
   * @param port supplies the current settings; a reload can change all but the listen address
   * @return fails with a {@link BindException} that includes a hint if the address cannot be bound
   */
  public static CompletionStage<RestServer> start(
      ClassicActorSystemProvider system, Supplier<RestPort> port, AgentAccess sources) {
    var listen = port.get().settings().listen();
    var config = system.classicSystem().settings().config();
    var server = ServerSettings.create(config.getConfig("matriarch.rest").withFallback(config));
    var idleTimeout = config.getDuration("matriarch.rest.pekko.http.server.idle-timeout");
    var all = KillSwitches.shared("rest-connections");
    var handler = new RestHandler(system, port, sources);
    var connections = new Connections();
    return Tcp.get(system.classicSystem())
        .bind(
            host(listen),
            listen.port(),
            server.getBacklog(),
            List.of(),
            false,
            Optional.of(idleTimeout))
        .to(
            Sink.foreach(incoming -> {
              var now = port.get();
              var connection = connections.opened(server.getMaxConnections());
              Function<Optional<SSLContext>, Flow<ByteString, ByteString, NotUsed>> serving =
                  tls -> {
                    tls.ifPresent(_ ->
                        connections.encrypted(
                            connection, Math.max(1, server.getMaxConnections() / 4)));
                    var caller =
                        new Caller(
                            incoming.remoteAddress().getAddress(),
                            tls.map(it -> engine(now, it)),
                            verifyClient(now) != VerifyClient.NONE);
                    return http(system, server, caller)
                        .join(answering(handler, caller, connections, connection));
                  };
              incoming
                  .handleWith(
                      Flow.<ByteString>create()
                          .via(all.flow())
                          .via(connection.flow())
                          .via(byProtocol(now, serving))
                          .watchTermination(Keep.right()),
                      system)
                  .whenComplete((_, _) -> connections.notIdle(connection));
            }))
        .run(system)
        .thenApply(binding -> new RestServer(binding, all))
        .exceptionally(failure -> {
          throw new CompletionException(cannotListen(listen, failure));
        });
  }

  public InetSocketAddress address() {
    return binding.localAddress();
  }

  /** Stops listening and closes all connections. */
  public CompletionStage<Done> stop() {
    return binding
        .unbind()
        .thenCompose(_ -> {
          connections.shutdown();
          return binding.whenUnbound();
        });
  }

  private static BidiFlow<ByteString, HttpRequest, HttpResponse, ByteString, NotUsed> http(
      ClassicActorSystemProvider system, ServerSettings settings, Caller caller) {
    var bytes =
        caller.tls().map(it -> TLS.create(() -> it, TLSClosing.eagerClose())).orElse(PLAIN_TEXT);
    return Http.get(system).serverLayer(settings).atop(WITH_HOST).atop(bytes).reversed();
  }

  /** Where the port accepts both TLS and plain HTTP, the client's first byte decides. */
  private static Flow<ByteString, ByteString, NotUsed> byProtocol(
      RestPort port,
      Function<Optional<SSLContext>, Flow<ByteString, ByteString, NotUsed>> serving) {
    if (port.tls().isPresent() || port.cluster().isEmpty()) {
      return serving.apply(port.tls());
    }
    return Flow.<ByteString>create()
        .flatMapPrefix(
            1,
            prefix -> {
              if (!prefix.iterator().hasNext()) {
                return Flow.<ByteString>create();
              }
              var first = prefix.iterator().next();
              var tls =
                  port.cluster()
                      .filter(_ -> first.head() == TLS_HANDSHAKE)
                      .map(ClusterCertificates::context);
              return Flow.<ByteString>create()
                  .prependLazy(Source.single(first))
                  .via(serving.apply(tls));
            });
  }

  private static VerifyClient verifyClient(RestPort port) {
    return port.settings().tls().map(RestApiSettings.Tls::verifyClient).orElse(VerifyClient.NONE);
  }

  private static SSLEngine engine(RestPort port, SSLContext tls) {
    var engine = tls.createSSLEngine();
    engine.setUseClientMode(false);
    switch (verifyClient(port)) {
      case NONE -> engine.setWantClientAuth(port.cluster().isPresent());
      case OPTIONAL -> engine.setWantClientAuth(true);
      case REQUIRED -> engine.setNeedClientAuth(true);
    }
    return engine;
  }

  private static Iterable<SslTlsInbound> withHost(HostHeaderFix fix, SslTlsInbound in) {
    return in instanceof SessionBytes some
        ? fix.accept(some.bytes()).stream()
            .<SslTlsInbound>map(it -> new SessionBytes(some.session(), it))
            .toList()
        : List.of(in);
  }

  /** Replaces Pekko's TLSPlacebo, which loads Java's whole trust store and keeps it in memory. */
  private static BidiFlow<SslTlsOutbound, ByteString, ByteString, SslTlsInbound, NotUsed>
      plainText() {
    var session = noSession();
    return BidiFlow.fromFlows(
        Flow.<SslTlsOutbound>create().collectType(SendBytes.class).map(SendBytes::bytes),
        Flow.<ByteString>create().map(bytes -> new SessionBytes(session, bytes)));
  }

  private static SSLSession noSession() {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[0], new TrustManager[0], new SecureRandom());
      return context.createSSLEngine().getSession();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support TLS", e);
    }
  }

  private static Flow<HttpRequest, HttpResponse, NotUsed> answering(
      RestHandler handler, Caller caller, Connections connections, SharedKillSwitch connection) {
    return Flow.<HttpRequest>create()
        .mapAsync(
            1,
            request -> {
              connections.notIdle(connection);
              return handler
                  .handle(request, caller)
                  .whenComplete((response, _) -> {
                    // A streaming response keeps its connection busy until the client disconnects.
                    if (response == null || !response.entity().isCloseDelimited()) {
                      connections.idle(connection);
                    }
                  });
            });
  }

  /** On a dual-stack host, Java binds 0.0.0.0 for both IPv4 and IPv6. */
  private static String host(Endpoint listen) {
    return ListenAddress.isWildcard(listen.host()) ? "0.0.0.0" : listen.host();
  }

  private static BindException cannotListen(Endpoint listen, Throwable failure) {
    var cause =
        Stream.iterate(failure, it -> it != null, Throwable::getCause)
            .reduce((_, deeper) -> deeper)
            .orElse(failure);
    var bindException =
        new BindException(
            "could not bind to %s (restapi.listen): %s. Stop the process that uses the address, or"
                    .formatted(listen, cause.getMessage())
                + " set restapi.listen to an address of this host and a free port.");
    bindException.initCause(failure);
    return bindException;
  }
}
