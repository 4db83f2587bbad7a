package dev.matriarch.postgres.os;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The System V segment to which all processes of a server are attached. A new postmaster uses it to
 * detect orphans (sysv_shmem.c, PGSharedMemoryAttach).
 *
 * @param key the inode of the data directory, or the next free number. The {@code id} alone may
 *     belong to another server after a reboot
 */
public record SharedMemory(int key, int id) {
  private static final Path SEGMENTS = Path.of("/proc/sysvipc/shm");
  private static final int KEY = 0;
  private static final int ID = 1;
  private static final int ATTACHED = 6;
  private static final int TAKEN_KEYS_MAX = 1000;

  /** Parses the line of {@code postmaster.pid}; empty if it is incomplete. */
  public static Optional<SharedMemory> parse(String line) {
    var words = line.strip().split(" +", -1);
    try {
      return words.length == 2
          ? Optional.of(
              new SharedMemory((int) Long.parseUnsignedLong(words[0]), Integer.parseInt(words[1])))
          : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /** Whether it belongs to this directory: a copy of one has the lock file of the original. */
  public boolean isOf(Path dataDir) {
    try {
      var distance = key - ((Long) Files.getAttribute(dataDir, "unix:ino")).intValue();
      return distance >= 0 && distance < TAKEN_KEYS_MAX;
    } catch (IOException e) {
      return true;
    }
  }

  /** The number of attached processes; empty if the kernel does not list this segment. */
  public OptionalLong attached() {
    try (var lines = Files.lines(SEGMENTS, StandardCharsets.ISO_8859_1)) {
      return lines
          .skip(1)
          .map(it -> it.strip().split(" +", ATTACHED + 2))
          .filter(it ->
              it.length > ATTACHED
                  && Integer.parseInt(it[KEY]) == key
                  && Integer.parseInt(it[ID]) == id)
          .mapToLong(it -> Long.parseLong(it[ATTACHED]))
          .findFirst();
    } catch (IOException | NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
