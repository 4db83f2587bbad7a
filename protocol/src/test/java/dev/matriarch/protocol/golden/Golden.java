package dev.matriarch.protocol.golden;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The expected outputs in a module's {@code src/test/resources/golden}. {@code
 * -Dgolden.rewrite=true} rewrites them; review the diff.
 */
public final class Golden {
  private static final Path FOLDER = Path.of("src/test/resources/golden");

  private Golden() {}

  public static String read(String name) throws IOException {
    return Files.readString(FOLDER.resolve(name));
  }

  public static void check(String name, String actual) throws IOException {
    if (Boolean.getBoolean("golden.rewrite")) {
      Files.writeString(FOLDER.resolve(name), actual);
    }
    assertThat(actual).isEqualTo(read(name));
  }
}
