package dev.matriarch.app.tls;

import dev.matriarch.protocol.certificate.CertificateFacts;
import dev.matriarch.protocol.certificate.CertificateLedger;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Ends a connection at its next record once the peer is revoked. A trust manager sees neither open
 * connections nor resumed sessions.
 */
final class RevocableEngine extends SSLEngine {
  private final SSLEngine engine;
  private final Supplier<CertificateLedger> ledger;
  private Optional<CertificateFacts> peer = Optional.empty();

  /**
   * Pekko calls a failed engine again, and overflows its stack unless that then reports the
   * closure.
   */
  private boolean isClosed;

  RevocableEngine(SSLEngine engine, Supplier<CertificateLedger> ledger) {
    super(engine.getPeerHost(), engine.getPeerPort());
    this.engine = engine;
    this.ledger = ledger;
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    requireValidPeer();
    return engine.wrap(sources, offset, length, target);
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length)
      throws SSLException {
    requireValidPeer();
    return engine.unwrap(source, targets, offset, length);
  }

  private void requireValidPeer() throws SSLException {
    var known = ledger.get();
    if (isClosed || known.revocations().isEmpty()) {
      return;
    }
    if (peer.isEmpty()) {
      try {
        peer =
            Optional.of(
                Certificates.facts((X509Certificate) engine.getSession().getPeerCertificates()[0]));
      } catch (SSLPeerUnverifiedException _) {
        return; // no data passes before the handshake has finished
      }
    }
    if (known.revokes(peer.get())) {
      isClosed = true;
      engine.closeOutbound();
      try {
        engine.closeInbound();
      } catch (SSLException _) {
        // It is closed, although the peer has sent no close_notify.
      }

      throw new SSLException("the certificate of %s is revoked".formatted(peer.get().commonName()));
    }
  }

  @Override
  public Runnable getDelegatedTask() {
    return engine.getDelegatedTask();
  }

  @Override
  public void closeInbound() throws SSLException {
    engine.closeInbound();
  }

  @Override
  public boolean isInboundDone() {
    return engine.isInboundDone();
  }

  @Override
  public void closeOutbound() {
    engine.closeOutbound();
  }

  @Override
  public boolean isOutboundDone() {
    return engine.isOutboundDone();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return engine.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return engine.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    engine.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return engine.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return engine.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    engine.setEnabledProtocols(protocols);
  }

  @Override
  public SSLSession getSession() {
    return engine.getSession();
  }

  @Override
  public void beginHandshake() throws SSLException {
    engine.beginHandshake();
  }

  @Override
  public SSLEngineResult.HandshakeStatus getHandshakeStatus() {
    return engine.getHandshakeStatus();
  }

  @Override
  public void setUseClientMode(boolean mode) {
    engine.setUseClientMode(mode);
  }

  @Override
  public boolean getUseClientMode() {
    return engine.getUseClientMode();
  }

  @Override
  public void setNeedClientAuth(boolean need) {
    engine.setNeedClientAuth(need);
  }

  @Override
  public boolean getNeedClientAuth() {
    return engine.getNeedClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean want) {
    engine.setWantClientAuth(want);
  }

  @Override
  public boolean getWantClientAuth() {
    return engine.getWantClientAuth();
  }

  @Override
  public void setEnableSessionCreation(boolean enable) {
    engine.setEnableSessionCreation(enable);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return engine.getEnableSessionCreation();
  }
}
