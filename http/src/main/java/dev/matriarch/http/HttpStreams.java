package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.VerifyClient;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import org.apache.pekko.stream.TLSClosing;
import org.apache.pekko.stream.TLSProtocol.SendBytes;
import org.apache.pekko.stream.TLSProtocol.SessionBytes;
import org.apache.pekko.stream.TLSProtocol.SslTlsInbound;
import org.apache.pekko.stream.TLSProtocol.SslTlsOutbound;
import org.apache.pekko.stream.javadsl.BidiFlow;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.TLS;
import org.apache.pekko.util.ByteString;

/**
 * Serves connections with Pekko HTTP.
 *
 * <p>It does not use Pekko's routing DSL, whose classes would cost memory for only a few paths. It
 * assembles the layers itself, because {@link LenientHeads} must see the bytes first.
 */
final class HttpStreams {
  /** The record type with which every TLS connection starts, and no HTTP request. */
  private static final byte TLS_HANDSHAKE = 22;

  private static final BidiFlow<SslTlsOutbound, ByteString, ByteString, SslTlsInbound, NotUsed>
      PLAIN_TEXT = plainText();

  private static final BidiFlow<
          SslTlsOutbound, SslTlsOutbound, SslTlsInbound, SslTlsInbound, NotUsed>
      LENIENT_HEADS =
          BidiFlow.fromFlows(
              Flow.create(),
              Flow.<SslTlsInbound>create()
                  .statefulMapConcat(() -> {
                    var heads = new LenientHeads();
                    return it -> repaired(heads, it);
                  }));

  private final ActorSystem system;
  private final ServerSettings settings;
  private final RestHandler handler;
  private final Connections connections;

  HttpStreams(ActorSystem system, RestHandler handler, Connections connections) {
    this.system = system;
    this.handler = handler;
    this.connections = connections;
    var config = system.settings().config();
    settings = ServerSettings.create(config.getConfig("matriarch.rest").withFallback(config));
  }

  /** Completes when the connection, which began with {@code first}, can be closed. */
  CompletionStage<Done> serve(ClientSocket socket, ByteString first, RestPort port) {
    var tls =
        port.tls()
            .or(() ->
                port.cluster()
                    .filter(_ -> first.head() == TLS_HANDSHAKE)
                    .map(ClusterCertificates::context));
    try {
      var caller =
          new Caller(
              socket.address(),
              tls.map(it -> engine(port, it)),
              verifyClient(port) != VerifyClient.NONE);
      tls.ifPresent(_ -> connections.encrypted(socket));
      return socket.flow(first).join(http(caller).join(answering(caller, socket))).run(system);
    } catch (IOException closed) {
      return CompletableFuture.failedFuture(closed);
    }
  }

  private BidiFlow<ByteString, HttpRequest, HttpResponse, ByteString, NotUsed> http(Caller caller) {
    var bytes =
        caller.tls().map(it -> TLS.create(() -> it, TLSClosing.eagerClose())).orElse(PLAIN_TEXT);
    var idleTimeout = Duration.ofNanos(settings.getTimeouts().idleTimeout().toNanos());
    return Http.get(system)
        .serverLayer(settings)
        .atop(LENIENT_HEADS)
        .atop(bytes)
        .atop(BidiFlow.<ByteString, ByteString>bidirectionalIdleTimeout(idleTimeout))
        .reversed();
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

  private static Iterable<SslTlsInbound> repaired(LenientHeads heads, SslTlsInbound in) {
    return in instanceof SessionBytes some
        ? heads.accept(some.bytes()).stream()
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

  private Flow<HttpRequest, HttpResponse, NotUsed> answering(
      Caller caller, ClientSocket connection) {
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
}
