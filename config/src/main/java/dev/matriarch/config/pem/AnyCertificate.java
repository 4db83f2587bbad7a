package dev.matriarch.config.pem;

import java.net.Socket;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Accepts any certificate for any host. */
public final class AnyCertificate extends X509ExtendedTrustManager {
  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange) {}

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange, Socket socket) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, Socket socket) {}

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange, SSLEngine engine) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, SSLEngine engine) {}

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
