package dev.matriarch.persistence.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.EtcdSettings.Domain;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A DNS server that knows the services of one domain. */
class ServiceRecordsTest {
  private record Target(int priority, int weight, int port, String host) {}

  private static final Map<String, List<Target>> ZONE =
      Map.of(
          "_etcd-client._tcp.one.test",
          List.of(
              new Target(10, 0, 2379, "spare.one.test"),
              new Target(0, 1, 2379, "light.one.test"),
              new Target(0, 9, 2380, "heavy.one.test")),
          "_etcd-client-ssl-db._tcp.one.test",
          List.of(new Target(0, 0, 2379, "db.one.test")),
          "_etcd-server-ssl._tcp.two.test",
          List.of(new Target(0, 0, 2380, "peer.two.test")));

  private DatagramSocket socket = unbound();

  private static DatagramSocket unbound() {
    try {
      return new DatagramSocket(null);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @BeforeEach
  void serve() throws IOException {
    socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    Thread.ofVirtual()
        .start(() -> {
          while (!socket.isClosed()) {
            try {
              var question = new DatagramPacket(new byte[512], 512);
              socket.receive(question);
              var answer = answer(ByteBuffer.wrap(question.getData(), 0, question.getLength()));
              socket.send(new DatagramPacket(answer, answer.length, question.getSocketAddress()));
            } catch (IOException e) {
              // The test is over.
            }
          }
        });
  }

  @AfterEach
  void end() {
    socket.close();
  }

  private Optional<ServiceRecords.Found> find(String domain, Optional<String> suffix) {
    return new ServiceRecords("dns://127.0.0.1:%d".formatted(socket.getLocalPort()))
        .of(new Domain(domain, suffix));
  }

  @Test
  void thePreferredOnesComeFirst() {
    assertThat(find("one.test", Optional.empty()))
        .contains(
            new ServiceRecords.Found(
                List.of(
                    URI.create("http://heavy.one.test:2380"),
                    URI.create("http://light.one.test:2379"),
                    URI.create("http://spare.one.test:2379")),
                false));
  }

  @Test
  void aSuffixDistinguishesClustersOfOneDomain() {
    assertThat(find("one.test", Optional.of("db")).orElseThrow().members())
        .containsExactly(URI.create("https://db.one.test:2379"));
  }

  @Test
  void portsForPeersAreMarked() {
    assertThat(find("two.test", Optional.empty()))
        .contains(
            new ServiceRecords.Found(List.of(URI.create("https://peer.two.test:2380")), true));
    assertThat(find("three.test", Optional.empty())).isEmpty();
  }

  /** RFC 1035, section 4: the question again, then its answers. */
  private static byte[] answer(ByteBuffer question) throws IOException {
    var id = question.getShort(0);
    question.position(12);
    var name = new StringBuilder();
    for (var length = question.get(); length > 0; length = question.get()) {
      var label = new byte[length];
      question.get(label);
      name.append(name.isEmpty() ? "" : ".").append(new String(label, StandardCharsets.US_ASCII));
    }
    var asked = new byte[question.position() + 4 - 12];
    question.get(12, asked);
    var targets = ZONE.getOrDefault(name.toString(), List.of());
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    out.writeShort(id);
    out.writeShort(targets.isEmpty() ? 0x8583 : 0x8580); // no such name, or an answer
    for (var count : new int[] {1, targets.size(), 0, 0}) {
      out.writeShort(count);
    }
    out.write(asked);
    for (var target : targets) {
      out.writeShort(0xc00c); // the name of the question
      out.writeShort(33);
      out.writeShort(1);
      out.writeInt(60);
      var host = name(target.host());
      out.writeShort(6 + host.length);
      out.writeShort(target.priority());
      out.writeShort(target.weight());
      out.writeShort(target.port());
      out.write(host);
    }
    return bytes.toByteArray();
  }

  private static byte[] name(String host) {
    var bytes = new ByteArrayOutputStream();
    for (var label : host.split("\\.", -1)) {
      bytes.write(label.length());
      bytes.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
    }
    bytes.write(0);
    return bytes.toByteArray();
  }
}
