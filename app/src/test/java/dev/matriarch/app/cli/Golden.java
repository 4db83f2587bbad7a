package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The golden files of this package. {@code -Dgolden.rewrite=true} regenerates them. */
final class Golden {
  private static final Path FOLDER = Path.of("src/test/resources/dev/matriarch/app/cli");

  private Golden() {}

  static String read(String name) throws IOException {
    return Files.readString(FOLDER.resolve(name));
  }

  static void check(String name, String actual) throws IOException {
    if (Boolean.getBoolean("golden.rewrite")) {
      Files.writeString(FOLDER.resolve(name), actual);
    }
    assertThat(actual).isEqualTo(read(name));
  }
}
