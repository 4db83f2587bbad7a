package dev.matriarch.http;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousSocketChannel;
import java.nio.channels.CompletionHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** A connection to the REST API. No method waits for the client. */
final class ClientSocket {
  private final AsynchronousSocketChannel channel;
  private final ByteBuffer buffer = ByteBuffer.allocate(4096);

  /** The result of an operation on a channel. */
  static final class Result<T> extends CompletableFuture<T> implements CompletionHandler<T, Void> {
    @Override
    public void completed(T value, Void unused) {
      complete(value);
    }

    @Override
    public void failed(Throwable failure, Void unused) {
      completeExceptionally(failure);
    }
  }

  ClientSocket(AsynchronousSocketChannel channel) {
    this.channel = channel;
  }

  /** The next bytes; none at the end of the input. */
  CompletableFuture<ByteString> read() {
    var count = new Result<Integer>();
    channel.read(buffer.clear(), null, count);
    return count.thenApply(_ -> ByteString.fromArray(buffer.array(), 0, buffer.position()));
  }

  CompletionStage<Done> write(ByteBuffer bytes) {
    if (!bytes.hasRemaining()) {
      return CompletableFuture.completedFuture(Done.done());
    }
    var count = new Result<Integer>();
    channel.write(bytes, null, count);
    return count.thenCompose(_ -> write(bytes));
  }

  /**
   * The connection as a stream, which is done when both directions are. Closing the connection
   * while the client is still sending would reset it, and could lose the response.
   *
   * @param first what has already been read
   */
  Flow<ByteString, ByteString, CompletionStage<Done>> flow(ByteString first) throws IOException {
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    var rest = Source.repeat(this).mapAsync(1, ClientSocket::read).takeWhile(it -> !it.isEmpty());
    return Flow.fromSinkAndSourceMat(
        Flow.<ByteString>create()
            .mapAsync(1, it -> write(it.asByteBuffer()))
            .toMat(Sink.ignore(), Keep.right()),
        Source.single(first).concatLazy(rest).watchTermination(Keep.right()),
        (written, read) -> written.thenRun(this::endOutput).thenCompose(_ -> read));
  }

  private void endOutput() {
    try {
      channel.shutdownOutput();
    } catch (IOException _) {
      close();
    }
  }

  InetAddress address() throws IOException {
    return ((InetSocketAddress) channel.getRemoteAddress()).getAddress();
  }

  /** Pending reads and writes fail. */
  void close() {
    try {
      channel.close();
    } catch (IOException _) {
      // Linux releases the descriptor anyway.
    }
  }
}
