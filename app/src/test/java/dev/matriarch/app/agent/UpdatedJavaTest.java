package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The host's Java gets an update while the launcher's JVM runs on it. */
final class UpdatedJavaTest {
  private static final String HELPER = "lib/jspawnhelper";

  @TempDir private Path folder = Path.of("");

  private static final int START = 's';
  private static final int LOG_IN = 'l';

  /** Starts a program or loads the login cryptography on request, as an agent would. */
  static final class Starter {
    private Starter() {}

    public static void main(String[] args) throws Exception {
      JavaFiles.load();
      for (var order = System.in.read(); order >= 0; order = System.in.read()) {
        if (order == START) {
          System.err.println("status " + new ProcessBuilder("true").start().waitFor());
        } else {
          var key = new PBEKeySpec("secret".toCharArray(), new byte[16], 4096, 256);
          var made = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256").generateSecret(key);
          // As for the first request to the REST API.
          var tls = SSLContext.getInstance("TLS");
          tls.init(new KeyManager[0], new TrustManager[0], new SecureRandom());
          var _ = tls.createSSLEngine();
          System.err.println(made.getAlgorithm());
        }
      }
    }
  }

  @Test
  void aRunningAgentKeepsWorkingAfterItsJavaRuntimeIsRemoved() throws Exception {
    var java = copyOfJava();
    var builder = new ProcessBuilder(distribution().toString(), "run").redirectErrorStream(true);
    builder.environment().put("MATRIARCH_JAVA_HOME", java.toString());
    builder.environment().put("MATRIARCH_CACHE_DIR", folder.toString());
    var agent = builder.start();
    try (var said = agent.inputReader();
        var orders = agent.outputWriter()) {
      assertThat(answer(START, orders, said)).isEqualTo("status 0");

      putHelperOfAnotherVersion(java);
      assertThat(answer(START, orders, said)).isEqualTo("status 0");

      // Simulates an update that removes the old version's directory.
      remove(java);
      assertThat(answer(START, orders, said)).isEqualTo("status 0");
      assertThat(answer(LOG_IN, orders, said)).isEqualTo("PBKDF2WithHmacSHA256");
    } finally {
      agent.destroyForcibly().waitFor(10, TimeUnit.SECONDS);
      remove(java);
    }
  }

  private static String answer(int order, Writer orders, BufferedReader said) throws IOException {
    orders.write(order);
    orders.flush();
    return said.readLine();
  }

  private static void remove(Path directory) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("rm", "-rf", directory.toString()).start().waitFor()).isZero();
  }

  private Path distribution() throws IOException {
    var home = Files.createDirectories(folder.resolve("home"));
    Files.createDirectories(home.resolve("lib"));
    var launcher = Files.createDirectories(home.resolve("bin")).resolve("matriarch");
    Files.copy(Path.of("../deploy/src/main/dist/bin/matriarch"), launcher);
    var manifest = new Manifest();
    var attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.put(Attributes.Name.MAIN_CLASS, Starter.class.getName());
    attributes.put(
        Attributes.Name.CLASS_PATH, placeOf(Starter.class) + " " + placeOf(JavaFiles.class));
    var jar = home.resolve("lib/matriarch-deploy-1.jar");
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    return launcher;
  }

  private static String placeOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation().toString();
  }

  /**
   * Copies the JDK, with links for large files that stay unchanged. The JVM derives its home from
   * the copied files.
   */
  private Path copyOfJava() throws IOException {
    var original = Path.of(System.getProperty("java.home")).toRealPath();
    var copy = folder.resolve("java");
    try (var files = Files.walk(original.resolve("lib"))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var place = copy.resolve(original.relativize(file));
        Files.createDirectories(place.getParent());
        if (file.toString().matches(".*([.]so|jvm[.]cfg|/jspawnhelper)")) {
          Files.copy(file, place);
        } else {
          Files.createSymbolicLink(place, file);
        }
      }
    }
    Files.createDirectories(copy.resolve("bin"));
    Files.copy(original.resolve("bin/java"), copy.resolve("bin/java"));
    Files.createSymbolicLink(copy.resolve("conf"), original.resolve("conf"));
    Files.copy(original.resolve("release"), copy.resolve("release"));
    return copy;
  }

  private static void putHelperOfAnotherVersion(Path java) throws IOException {
    var helper = java.resolve(HELPER);
    var version = Runtime.version().toString();
    var program = Files.readString(helper, StandardCharsets.ISO_8859_1);
    assertThat(program).contains(version);
    var newer = java.resolve("lib/newer");
    Files.copy(helper, newer);
    Files.writeString(
        newer,
        program.replace(version, version.replace("25.", "52.")),
        StandardCharsets.ISO_8859_1);
    Files.delete(helper);
    Files.move(newer, helper);
  }
}
