package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.stream.Collectors;

/** The example files of the distribution, from which every test cluster is configured. */
final class Example {
  private Example() {}

  /**
   * {@code conf/matriarch.yml} without the REST login, TLS and the rewind role, as older
   * installations have it. {@link TestCluster#initialized} has all three.
   */
  static String member() {
    return read("conf/matriarch.yml")
        .replaceAll("(?m)^(  authentication: .*#.*|  tls:)\n(    .*\n)+", "")
        .replaceAll("(?m)^    rewind:\n(      .*\n)+|^.* rewinder .*\n", "");
  }

  /** Its {@code bootstrap.dcs}, not indented. */
  static String dcs() {
    return after(member(), "\n  dcs:\n")
        .lines()
        .takeWhile(it -> it.startsWith("    "))
        .map(it -> it.substring(4) + "\n")
        .collect(Collectors.joining());
  }

  static String haproxy() {
    return read("haproxy/haproxy.cfg");
  }

  static String before(String text, String mark) {
    return text.substring(0, find(text, mark));
  }

  static String after(String text, String mark) {
    return text.substring(find(text, mark) + mark.length());
  }

  private static int find(String text, String mark) {
    var at = text.indexOf(mark);
    if (at < 0) {
      throw new IllegalStateException(
          "the example does not contain \"%s\"".formatted(mark.strip()));
    }
    return at;
  }

  private static String read(String file) {
    return UncheckedFiles.read(Distribution.HOME.resolve(file));
  }
}
