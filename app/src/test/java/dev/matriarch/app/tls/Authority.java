package dev.matriarch.app.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.ClusterSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A test CA that uses openssl.
 *
 * @param folder holds all files, such as {@code NAME.crt}
 * @param keys the openssl options for new keys
 */
public record Authority(Path folder, String name, String keys) {
  private static final String ELLIPTIC = "-newkey ec -pkeyopt ec_paramgen_curve:P-256";
  private static final int DAYS = 90;
  private static final String SIGNS = "basicConstraints=critical,CA:TRUE";

  /** Creates a self-signed CA. */
  public static Authority root(Path folder, String name) throws IOException, InterruptedException {
    Files.writeString(folder.resolve("request.cnf"), "[req]\ndistinguished_name=dn\n[dn]\n");
    var root = new Authority(folder, name, ELLIPTIC);
    root.sign(name, DAYS, SIGNS, "-signkey", name + ".key");
    return root;
  }

  /** Creates an intermediate CA. */
  Authority below(String other) throws IOException, InterruptedException {
    certify(other, DAYS, SIGNS);
    return new Authority(folder, other, keys);
  }

  Authority withRsaKeys() {
    return new Authority(folder, name, "-newkey rsa:2048");
  }

  /** Issues a member certificate with only its own host name. */
  public ClusterSettings.Tls member(String host) throws IOException, InterruptedException {
    return member(host, DAYS, "subjectAltName=DNS:" + host);
  }

  public ClusterSettings.Tls member(String host, int days, String extensions)
      throws IOException, InterruptedException {
    certify(host, days, extensions);
    return new ClusterSettings.Tls(file(host, "crt"), file(host, "key"), certificate(), List.of());
  }

  public Path certificate() {
    return file(name, "crt");
  }

  private Path file(String of, String kind) {
    return folder.resolve(of + "." + kind);
  }

  private void certify(String other, int days, String extensions)
      throws IOException, InterruptedException {
    sign(other, days, extensions, "-CA", name + ".crt", "-CAkey", name + ".key");
  }

  private void sign(String other, int days, String extensions, String... signer)
      throws IOException, InterruptedException {
    openssl(
        "req -new -config request.cnf %2$s -noenc -subj /CN=%1$s -keyout %1$s.key -out %1$s.csr"
            .formatted(other, keys)
            .split(" "));
    Files.writeString(file(other, "ext"), extensions.replace(';', '\n'));
    var command = new ArrayList<String>();
    Collections.addAll(
        command,
        "x509 -req -in %1$s.csr -extfile %1$s.ext -out %1$s.crt -days %2$d"
            .formatted(other, days)
            .split(" "));
    Collections.addAll(command, signer);
    openssl(command.toArray(String[]::new));
  }

  /** Runs openssl in the CA's directory. */
  public void openssl(String... arguments) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of("openssl"));
    Collections.addAll(command, arguments);
    var process =
        new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
    var printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, printed).isZero();
  }
}
