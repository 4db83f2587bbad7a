package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.ProcessId;
import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a server start despite the lock files that an earlier one has left.
 *
 * <p>A power loss can leave a lock file empty. PostgreSQL then refuses to start, because another
 * server may have just created the file (miscinit.c, CreateLockFile). No server replaces an empty
 * file, so it can be removed without a race once no process is left that may have created it.
 */
public final class StaleLockFiles {
  private static final Logger LOG = LoggerFactory.getLogger(StaleLockFiles.class);

  /** More than any lock file has. */
  private static final int BYTES_MAX = 8192;

  private StaleLockFiles() {}

  /**
   * Removes an empty {@code postmaster.pid} if no process works in the directory, and returns the
   * environment for the server.
   *
   * <p>The PID in a stale file may belong to another program by now. Removing that file would race
   * with a starting server. {@code PG_GRANDPARENT_PID} makes PostgreSQL ignore the PID, and it
   * still checks the shared memory.
   */
  public static Map<String, String> prepareStart(Path dataDir) {
    removeIfEmpty(dataDir.resolve(PidFile.NAME), () -> userOf(dataDir).isEmpty());
    return PidFile.read(dataDir)
        .map(PidFile::pid)
        .filter(pid ->
            ProcessId.of(pid).filter(it -> RunningPostmaster.isServer(it, dataDir)).isEmpty())
        .map(pid -> Map.of("PG_GRANDPARENT_PID", Integer.toString(pid)))
        .orElse(Map.of());
  }

  /** Removes the socket's lock file if it is empty, and no server is writing it or listening. */
  public static void prepareSocket(Path socket) {
    var lockFile = Path.of(socket + ".lock");
    removeIfEmpty(
        lockFile,
        () ->
            ServerProcesses.all().stream().noneMatch(it -> it.hasOpen(lockFile))
                && isClosed(socket));
  }

  /** Why a {@code postmaster.pid} without a PID may belong to a running server. */
  static Optional<String> doubt(Path dataDir) {
    var lockFile = dataDir.resolve(PidFile.NAME);
    if (!isEmpty(lockFile)) {
      return Optional.of(
          "could not parse %s. Remove it if PostgreSQL is not running in that directory."
              .formatted(lockFile));
    }
    return userOf(dataDir)
        .map(it ->
            "%s is empty, and process %d (%s) may be using that directory. End that process, or make it leave the directory."
                .formatted(lockFile, it.pid(), ProcessId.nameOf(it.pid()).orElse("unknown")));
  }

  /**
   * A process of any name: a server enters its directory before it creates the lock file, and its
   * children stay there.
   */
  private static Optional<ProcessId> userOf(Path dataDir) {
    return ServerProcesses.all().stream()
        .filter(it -> it.pid() != ProcessHandle.current().pid())
        .filter(it ->
            it.worksIn(dataDir)
                || (RunningPostmaster.hasServerName(it.pid()) && it.mayWorkUnseenIn(dataDir)))
        .findFirst();
  }

  /** The file is read again, because its creator may have written it during the search. */
  private static synchronized void removeIfEmpty(Path lockFile, BooleanSupplier isUnused) {
    if (isEmpty(lockFile) && isUnused.getAsBoolean() && isEmpty(lockFile)) {
      try {
        Files.delete(lockFile);
        LOG.info("removed the empty lock file {}, which no process uses", lockFile);
      } catch (IOException e) {
        LOG.warn("could not remove the empty lock file {}: {}", lockFile, e.toString());
      }
    }
  }

  /** Some file systems keep the size of a file whose content was lost, and return zeros. */
  private static boolean isEmpty(Path file) {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    try (var in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
      return new String(in.readNBytes(BYTES_MAX), StandardCharsets.ISO_8859_1).matches("\\x00*");
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean isClosed(Path socket) {
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.configureBlocking(false);
      channel.connect(UnixDomainSocketAddress.of(socket));
      return false;
    } catch (ConnectException _) {
      return true;
    } catch (IOException _) {
      return Files.notExists(socket);
    }
  }
}
