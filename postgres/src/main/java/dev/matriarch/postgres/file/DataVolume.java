package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * Remembers the mount point of the data or WAL directory, if the agent's files are on another
 * volume. An empty directory looks the same on a new disk and below a mount point that is not in
 * use.
 */
public record DataVolume(Path controlDir, String kind, Path directory) {
  public static DataVolume ofData(Path controlDir, Path directory) {
    return new DataVolume(controlDir, "data", directory);
  }

  public static DataVolume ofWal(Path controlDir, Path directory) {
    return new DataVolume(controlDir, "WAL", directory);
  }

  private Path file() {
    return controlDir.resolve(kind.toLowerCase(Locale.ROOT) + "-volume");
  }

  /** Call it while the data is there. */
  public void record() throws IOException {
    var volume = mountPointOf(directory);
    if (volume.equals(mountPointOf(controlDir))) {
      Files.deleteIfExists(file());
    } else if (!recorded().equals(Optional.of(volume))) {
      DurableFiles.replace(file(), directory + "\n" + volume + "\n");
    }
  }

  /** Why a clone would be written to the wrong disk. */
  public Optional<String> obstacle() {
    try {
      var volume = unmounted();
      // Data was moved here. WAL proves nothing, because a standby also runs in a bare mount point.
      if (volume.isEmpty() || Files.exists(directory.resolve("PG_VERSION"))) {
        return Optional.empty();
      }
      return Optional.of(
          "the %s volume %s is not mounted. Mount it, or remove %s to clone without it."
              .formatted(kind, volume.get(), file()));
    } catch (IOException e) {
      return Optional.of(
          "could not check the %s volume named in %s: %s".formatted(kind, file(), e));
    }
  }

  /** Why the directory may not have the files that the server last had in it. */
  public Optional<String> absence() throws IOException {
    return unmounted()
        .map(it ->
            "the %s volume %s is not mounted. Mount it. If you have moved its files to another volume, remove %s"
                .formatted(kind, it, file()));
  }

  private Optional<Path> unmounted() throws IOException {
    var volume = recorded();
    return volume.isPresent() && isMounted(volume.get()) ? Optional.empty() : volume;
  }

  /** Empty also if the directory has been moved since. */
  private Optional<Path> recorded() throws IOException {
    if (Files.notExists(file())) {
      return Optional.empty();
    }
    return Optional.of(Files.readAllLines(file()))
        .filter(it -> it.size() == 2 && it.getFirst().equals(directory.toString()))
        .map(it -> Path.of(it.getLast()));
  }

  private static boolean isMounted(Path volume) throws IOException {
    return Files.exists(volume) && mountPointOf(volume).equals(volume.toRealPath());
  }

  /** By the device, because systemd's sandbox adds bind mounts that are no volumes. */
  private static Path mountPointOf(Path directory) throws IOException {
    var real = directory.toRealPath();
    var parent = real.getParent();
    return parent != null
            && Files.getAttribute(parent, "unix:dev").equals(Files.getAttribute(real, "unix:dev"))
        ? mountPointOf(parent)
        : real;
  }
}
