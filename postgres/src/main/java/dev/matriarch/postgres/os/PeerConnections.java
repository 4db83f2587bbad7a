package dev.matriarch.postgres.os;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/**
 * Sets TCP timeouts on the connections between agents.
 *
 * <p>TCP retransmits with exponential backoff, up to two minutes (RFC 6298), so after a partition
 * of ten seconds a connection may stall for ten more. {@code TCP_USER_TIMEOUT} (RFC 5482) closes an
 * outgoing connection instead, and the agent reconnects. Incoming connections are only read, and
 * would never notice a lost peer, so they get keepalives. Java lacks the first option and Pekko
 * hides its sockets, so all file descriptors of the process are scanned.
 */
public final class PeerConnections {
  /** Ample even for a busy peer, because its kernel sends the acknowledgments. */
  private static final Duration UNACKNOWLEDGED_MAX = Duration.ofSeconds(1);

  /** The keepalive interval. The connection is closed after nine unanswered probes. */
  private static final Duration SILENT_MAX = Duration.ofSeconds(10);

  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

  private PeerConnections() {}

  /**
   * Sets the timeouts on all current connections.
   *
   * @param ports the ports of all agents, including this one
   * @return the number of outgoing connections to them
   * @throws IOException if the descriptors of this process cannot be listed
   */
  public static int limit(Set<Integer> ports) throws IOException {
    var count = 0;
    try (var descriptors = Files.newDirectoryStream(DESCRIPTORS)) {
      for (var descriptor : descriptors) {
        var fd = Integer.parseInt(descriptor.getFileName().toString());
        var port = PosixCalls.localPort(fd);
        if (port < 0) {
          continue; // most are files
        }
        if (ports.contains(port)) {
          var _ = PosixCalls.keepAlive(fd, Math.toIntExact(SILENT_MAX.toSeconds()));
        }
        if (ports.contains(PosixCalls.peerPort(fd))
            && PosixCalls.limitUnacknowledged(fd, Math.toIntExact(UNACKNOWLEDGED_MAX.toMillis()))
                >= 0) {
          count++;
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return count;
  }
}
