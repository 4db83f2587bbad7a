package dev.matriarch.persistence.etcd.client;

import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.util.concurrent.Flow.Subscriber;

/**
 * A request body that records whether sending has begun. Until then, etcd cannot have applied the
 * request.
 */
final class TrackedBody implements BodyPublisher {
  private final BodyPublisher content;
  private volatile boolean sent;

  TrackedBody(byte[] content) {
    this.content = BodyPublishers.ofByteArray(content);
  }

  boolean isSent() {
    return sent;
  }

  @Override
  public long contentLength() {
    return content.contentLength();
  }

  @Override
  public void subscribe(Subscriber<? super ByteBuffer> connection) {
    sent = true;
    content.subscribe(connection);
  }
}
