package dev.matriarch.postgres.connection;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Adapts a Unix domain socket to the {@link Socket} that the JDBC driver needs. Java offers only a
 * channel, without timeouts. One thread may use it at a time; any thread may close it.
 */
final class UnixSocket extends Socket {
  private final SocketChannel channel;
  private final Selector selector;
  private final SelectionKey key;
  private volatile int timeoutMillis;

  private UnixSocket(SocketChannel channel) throws IOException {
    this.channel = channel;
    selector = Selector.open();
    key = channel.register(selector, 0);
  }

  /**
   * Connects without blocking.
   *
   * @throws SocketException if no server is listening, permission is denied, or the listen backlog
   *     is full
   */
  static UnixSocket connect(Path path) throws IOException {
    var channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.configureBlocking(false);
      if (channel.connect(UnixDomainSocketAddress.of(path))) {
        return new UnixSocket(channel);
      }
      throw new SocketException(path + " is not accepting connections");
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  private int receive(ByteBuffer into) throws IOException {
    var until = System.nanoTime() + Duration.ofMillis(timeoutMillis).toNanos();
    var count = channel.read(into);
    while (count == 0 && into.hasRemaining()) {
      await(SelectionKey.OP_READ, timeoutMillis == 0 ? Long.MAX_VALUE : until - System.nanoTime());
      count = channel.read(into);
    }
    return count;
  }

  private void send(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      if (channel.write(bytes) == 0) {
        await(SelectionKey.OP_WRITE, Long.MAX_VALUE);
      }
    }
  }

  private void await(int operation, long nanos) throws IOException {
    try {
      key.interestOps(operation);
      var millis = Duration.ofNanos(nanos).plusNanos(999_999).toMillis(); // rounded up
      var ready = nanos > 0 ? selector.select(millis) : 0;
      selector.selectedKeys().clear();
      if (Thread.currentThread().isInterrupted()) {
        close(); // like a blocking channel
        throw new SocketException("Closed by interrupt");
      }
      if (ready == 0 && nanos != Long.MAX_VALUE) {
        throw new SocketTimeoutException("Read timed out");
      }
    } catch (ClosedSelectorException | CancelledKeyException e) {
      throw new SocketException("Socket closed", e);
    }
  }

  @Override
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        return receive(ByteBuffer.wrap(bytes, offset, length));
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        send(ByteBuffer.wrap(bytes, offset, length));
      }
    };
  }

  @Override
  public boolean isConnected() {
    return true;
  }

  @Override
  public boolean isClosed() {
    return !channel.isOpen();
  }

  @Override
  public void close() throws IOException {
    channel.close();
    selector.close();
  }

  @Override
  public void setSoTimeout(int millis) {
    timeoutMillis = millis;
  }

  @Override
  public int getSoTimeout() {
    return timeoutMillis;
  }

  @Override
  public void setTcpNoDelay(boolean on) {}

  @Override
  public boolean getTcpNoDelay() {
    return true;
  }

  @Override
  public void setKeepAlive(boolean on) {}

  @Override
  public boolean getKeepAlive() {
    return false;
  }

  @Override
  public int getSendBufferSize() throws SocketException {
    return size(StandardSocketOptions.SO_SNDBUF);
  }

  @Override
  public int getReceiveBufferSize() throws SocketException {
    return size(StandardSocketOptions.SO_RCVBUF);
  }

  private int size(SocketOption<Integer> option) throws SocketException {
    try {
      return channel.getOption(option);
    } catch (IOException e) {
      throw new SocketException(e.toString(), e);
    }
  }
}
