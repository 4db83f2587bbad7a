package dev.matriarch.app.tls;

import java.nio.ByteBuffer;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import scala.jdk.javaapi.OptionConverters;

/** An in-memory TLS handshake between two agents. */
final class Handshake {
  private static final int ROOM = 1 << 16;

  private final SSLEngine client;
  private final SSLEngine server;
  private final ByteBuffer toServer = ByteBuffer.allocate(ROOM);
  private final ByteBuffer toClient = ByteBuffer.allocate(ROOM);

  private Handshake(SSLEngine client, SSLEngine server) {
    this.client = client;
    this.server = server;
  }

  /** Why the handshake fails; empty if it succeeds. */
  static Optional<String> failure(SSLEngineProvider from, SSLEngineProvider to) {
    var client = from.createClientSSLEngine("127.0.0.1", 7400);
    var server = to.createServerSSLEngine("127.0.0.1", 7400);
    try {
      new Handshake(client, server).run();
    } catch (SSLException e) {
      return Optional.of(e.toString());
    }
    return OptionConverters.toJava(from.verifyClientSession("127.0.0.1", client.getSession()))
        .or(() -> OptionConverters.toJava(to.verifyServerSession("127.0.0.1", server.getSession())))
        .map(Throwable::toString);
  }

  static Handshake completed(SSLEngineProvider from, SSLEngineProvider to) throws SSLException {
    var link =
        new Handshake(
            from.createClientSSLEngine("127.0.0.1", 7400),
            to.createServerSSLEngine("127.0.0.1", 7400));
    link.run();
    return link;
  }

  /** Sends one byte to the server, and returns how many have arrived. */
  int send() throws SSLException {
    var wire = ByteBuffer.allocate(ROOM);
    client.wrap(ByteBuffer.allocate(1), wire);
    return server.unwrap(wire.flip(), ByteBuffer.allocate(ROOM)).bytesProduced();
  }

  /** Exchanges data until neither side has more to send. */
  private void run() throws SSLException {
    client.beginHandshake();
    server.beginHandshake();
    boolean goesOn;
    do {
      goesOn = step(client, toClient, toServer) || step(server, toServer, toClient);
    } while (goesOn);
    if (client.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING
        || server.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      throw new SSLException("the handshake has not ended");
    }
  }

  private static boolean step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    var status = engine.getHandshakeStatus();
    if (status == HandshakeStatus.NEED_TASK) {
      engine.getDelegatedTask().run();
      return true;
    }
    if (status == HandshakeStatus.NEED_WRAP) {
      engine.wrap(ByteBuffer.allocate(0), out);
      return true;
    }
    in.flip();
    var read = in.hasRemaining() ? engine.unwrap(in, ByteBuffer.allocate(ROOM)).bytesConsumed() : 0;
    in.compact();
    return read > 0;
  }
}
