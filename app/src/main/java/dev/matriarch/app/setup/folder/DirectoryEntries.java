package dev.matriarch.app.setup.folder;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/** Lists a directory. One that is missing or unreadable has no entries. */
public final class DirectoryEntries {
  private DirectoryEntries() {}

  public static Stream<String> names(Path directory) {
    return Stream.ofNullable(directory.toFile().list()).flatMap(Arrays::stream).sorted();
  }
}
