package dev.matriarch.actors.wal;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Position;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/** Relays streaming replication up to an exact byte of WAL, and then falls silent. */
final class CutStream implements AutoCloseable {
  private static final Pattern START = Pattern.compile("START_REPLICATION .* TIMELINE (\\d+)");

  /** The length of SSLRequest and GSSENCRequest, without the length field. */
  private static final int ENCRYPTION_REQUEST = 4;

  /** The type, start, end and time that precede the WAL in an XLogData message. */
  private static final int WAL_HEADER = 25;

  private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
  private final Position cut;
  private volatile int timeline;

  CutStream(Endpoint source, Position cut) throws IOException {
    this.cut = cut;
    inBackground(() -> relay(source));
  }

  Endpoint endpoint() {
    return new Endpoint("127.0.0.1", listener.getLocalPort());
  }

  /** The timeline that the standby has requested last; 0 before its first request. */
  int timeline() {
    return timeline;
  }

  /** No WAL passes before this call. */
  void open() {
    opened.complete(true);
  }

  private void relay(Endpoint source) throws IOException {
    while (true) {
      var standby = listener.accept();
      sockets.add(standby);
      var primary = new Socket(source.host(), source.port());
      sockets.add(primary);
      inBackground(() -> requests(standby, primary));
      inBackground(() -> responses(primary, standby));
    }
  }

  private void requests(Socket standby, Socket primary) throws IOException {
    try (primary) {
      var in = new DataInputStream(standby.getInputStream());
      var startup = body(in);
      while (startup.length == ENCRYPTION_REQUEST) {
        standby.getOutputStream().write('N');
        startup = body(in);
      }
      var length = startup.length + Integer.BYTES;
      primary
          .getOutputStream()
          .write(ByteBuffer.allocate(length).putInt(length).put(startup).array());
      while (true) {
        var type = in.readByte();
        var body = body(in);
        var start = START.matcher(new String(body, StandardCharsets.ISO_8859_1));
        if (type == 'Q' && start.find()) {
          timeline = Integer.parseInt(start.group(1));
        }
        send(primary, type, body);
      }
    }
  }

  private void responses(Socket primary, Socket standby) throws IOException {
    var in = new DataInputStream(primary.getInputStream());
    while (true) {
      var type = in.readByte();
      var body = body(in);
      if (type == 'd' && body[0] == 'w') {
        opened.join();
        var allowed = cut.lsn().bytes() - ByteBuffer.wrap(body).getLong(1);
        if (timeline == cut.timeline() && allowed <= body.length - WAL_HEADER) {
          if (allowed > 0) {
            send(standby, type, Arrays.copyOf(body, WAL_HEADER + (int) allowed));
          }
          in.transferTo(OutputStream.nullOutputStream());
          return;
        }
      }
      send(standby, type, body);
    }
  }

  private static byte[] body(DataInputStream in) throws IOException {
    var body = new byte[in.readInt() - Integer.BYTES];
    in.readFully(body);
    return body;
  }

  private static void send(Socket to, byte type, byte[] body) throws IOException {
    var length = body.length + Integer.BYTES;
    to.getOutputStream()
        .write(ByteBuffer.allocate(1 + length).put(type).putInt(length).put(body).array());
  }

  private interface Transfer {
    void run() throws IOException;
  }

  private static void inBackground(Transfer transfer) {
    Thread.startVirtualThread(() -> {
      try {
        transfer.run();
      } catch (IOException _) {
        // One side has closed the connection.
      }
    });
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (var socket : sockets) {
      socket.close();
    }
    open();
  }
}
