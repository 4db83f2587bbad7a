package dev.matriarch.persistence.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.settings.EtcdSettings.Certificate;
import dev.matriarch.config.settings.EtcdSettings.Verification;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An etcd that speaks TLS and wants to see certificates. */
@Tag("etcd")
class EtcdTlsTest {
  /** Keys in the forms that openssl has written over the years. */
  private static final String CERTIFICATES =
      """
      set -e
      printf '[req]\\ndistinguished_name=dn\\n[dn]\\n' >request.cnf
      openssl ecparam -name prime256v1 -genkey -noout -out ca.key
      openssl ecparam -name prime256v1 -genkey -noout -out other-ca.key
      openssl ecparam -name prime256v1 -genkey -noout -out server.key
      openssl ecparam -name prime256v1 -genkey -noout -out sec1.key
      openssl genrsa -traditional -out pkcs1.key 2048
      openssl genpkey -algorithm RSA -out pkcs8.key
      openssl genpkey -algorithm RSA -out named.key
      for ca in ca other-ca; do
        openssl req -x509 -new -config request.cnf -key $ca.key -subj /CN=$ca -days 30 \\
          -addext basicConstraints=critical,CA:TRUE -out $ca.crt
      done
      sign() {
        openssl req -new -config request.cnf -key "$1.key" -subj "$2" -out "$1.csr"
        printf 'subjectAltName=IP:%s\\nextendedKeyUsage=serverAuth,clientAuth\\n' "$ADDRESS" >"$1.ext"
        openssl x509 -req -in "$1.csr" -CA ca.crt -CAkey ca.key -CAcreateserial -extfile "$1.ext" \\
          -days 30 -out "$1.crt"
      }
      sign server /CN=etcd
      for client in sec1 pkcs1 pkcs8; do sign $client /O=agents; done
      sign named /CN=agent
      cp pkcs8.key renewed.key
      openssl x509 -req -in pkcs8.csr -CA other-ca.crt -CAkey other-ca.key -CAcreateserial -days 30 \\
        -out renewed.crt
      """;

  @TempDir private static Path folder = Path.of("");
  private static Optional<EtcdServers> started = Optional.empty();

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    var openssl =
        new ProcessBuilder("bash", "-c", CERTIFICATES)
            .directory(folder.toFile())
            .redirectErrorStream(true);
    openssl.environment().put("ADDRESS", EtcdServers.host());
    var process = openssl.start();
    var printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(printed).isZero();
    started =
        Optional.of(
            EtcdServers.start(
                1,
                "https",
                List.of(
                    "--cert-file",
                    file("server.crt").toString(),
                    "--key-file",
                    file("server.key").toString(),
                    "--client-cert-auth",
                    "--trusted-ca-file",
                    file("ca.crt").toString())));
    // The first handshake of a process takes seconds on a busy host.
    try (var store = store(Optional.of("pkcs8"), "ca")) {
      EtcdServers.await("a first handshake", () -> isAnswered(store));
    }
  }

  private static boolean isAnswered(Store store) {
    try {
      return store.read().leader().isEmpty();
    } catch (EtcdCallException e) {
      return false;
    }
  }

  @AfterAll
  static void end() {
    started.ifPresent(EtcdServers::close);
  }

  private static Path file(String name) {
    return folder.resolve(name);
  }

  private static EtcdStore store(Optional<String> client, String authority) {
    return store(client, authority, started.orElseThrow().clients(), Verification.FULL);
  }

  private static EtcdStore store(
      Optional<String> client, String authority, List<URI> members, Verification verification) {
    return new EtcdStore(
        new EtcdSettings(
            EtcdServers.PREFIX,
            members,
            Optional.empty(),
            false,
            Optional.empty(),
            Optional.of(file(authority + ".crt")),
            client.map(it -> new Certificate(file(it + ".crt"), file(it + ".key"))),
            verification));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sec1", "pkcs1", "pkcs8", "named"})
  void aCertificateIsShownWithAKeyOfAnyForm(String client) throws EtcdCallException {
    try (var store = store(Optional.of(client), "ca")) {
      assertThat(store.read().leader()).isEmpty();
    }
  }

  @Test
  void theErrorForAMissingClientCertificateNamesTheConfigurationKey() {
    try (var store = store(Optional.empty(), "ca")) {
      assertThatThrownBy(store::read).hasMessageContaining("etcd3.cert");
    }
  }

  @Test
  void anEtcdThatAnotherAuthorityHasSignedForIsNotBelieved() {
    try (var store = store(Optional.of("sec1"), "other-ca")) {
      assertThatThrownBy(store::read).hasMessageContaining("etcd3.cacert");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "FULL, ca, false",
    "CHAIN, ca, true",
    "CHAIN, other-ca, false",
    "NONE, other-ca, true"
  })
  void anEtcdUnderAnotherNameIsBelievedAsFarAsConfigured(
      Verification verification, String authority, boolean isBelieved) throws IOException {
    try (var relay = new Relay(started.orElseThrow().clients().getFirst(), "localhost");
        var store =
            store(
                Optional.of("sec1"),
                authority,
                List.of(URI.create("https://localhost:" + relay.address().getPort())),
                verification)) {
      assertThat(isAnswered(store)).isEqualTo(isBelieved);
    }
  }

  @Test
  void filesThatCannotBeUsedAreNamed() {
    try (var store = store(Optional.of("none"), "ca")) {
      assertThatThrownBy(store::read)
          .isInstanceOfSatisfying(
              EtcdCallException.class, it -> assertThat(it.isRefusal()).isTrue())
          .hasMessageContaining("etcd3.cert is '%s'", file("none.crt"));
    }
  }

  @Test
  void renewedFilesCountWithoutARestart() throws IOException {
    try (var store = store(Optional.of("renewed"), "ca")) {
      assertThatThrownBy(store::read).hasMessageContaining("rejected the client certificate");
      Files.copy(file("pkcs8.crt"), file("renewed.crt"), StandardCopyOption.REPLACE_EXISTING);
      EtcdServers.await("an answer to the new certificate", () -> isAnswered(store));
    }
  }
}
