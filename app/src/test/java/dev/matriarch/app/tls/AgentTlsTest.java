package dev.matriarch.app.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.Revocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.event.NoMarkerLogging$;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.ssl.RotatingKeysSSLEngineProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AgentTlsTest {
  @TempDir private Path folder = Path.of("");
  private Authority root = new Authority(folder, "root", "");

  @BeforeEach
  void found() throws IOException, InterruptedException {
    root = Authority.root(folder, "root");
  }

  private static AgentTls agent(ClusterSettings.Tls files) {
    return switch (Credentials.read(files)) {
      case Credentials.Usable(var credentials) ->
          new AgentTls(
              () -> files,
              credentials,
              new CertificateStore(files.keyFile().resolveSibling("state")));
      case Credentials.Unusable(var problems) -> throw new AssertionError(problems);
    };
  }

  private static void assertTalk(SSLEngineProvider one, SSLEngineProvider other) {
    assertThat(Handshake.failure(one, other)).isEmpty();
    assertThat(Handshake.failure(other, one)).isEmpty();
  }

  @Test
  void keysAndChainsMayHaveAllUsualForms() throws Exception {
    var plain = agent(root.member("db1"));
    var elliptic = root.member("db2");
    var rsa = root.withRsaKeys().member("db3");
    for (var it : List.of(elliptic, rsa)) {
      root.openssl("pkey", "-traditional", "-in", it.keyFile().toString(), "-out", "old");
      Files.move(folder.resolve("old"), it.keyFile(), StandardCopyOption.REPLACE_EXISTING);
      assertThat(it.keyFile()).content().containsPattern("BEGIN (EC|RSA) PRIVATE KEY");
      assertTalk(plain, agent(it));
    }
    var below = root.below("between").member("db4");
    var chain = join(below.certFile(), below.caFile());
    assertTalk(plain, agent(with(below, chain, root.certificate())));
  }

  @Test
  void oneAuthorityMayReplaceAnother() throws Exception {
    var next = Authority.root(folder, "next");
    var both = join(root.certificate(), next.certificate());
    var old = root.member("db1");
    var renewed = next.member("db2");

    assertThat(Handshake.failure(agent(old), agent(renewed))).isPresent();
    assertTalk(
        agent(with(old, old.certFile(), both)), agent(with(renewed, renewed.certFile(), both)));
  }

  @Test
  void filesThatWereRenewedAreTakenAndBrokenOnesAreNot() throws Exception {
    var peer = agent(root.member("db2"));
    var files = root.member("db1", -1, "");
    var agent = agent(files);
    assertThat(Handshake.failure(peer, agent)).isPresent();

    root.member("db1");
    agent.reload();
    assertTalk(peer, agent);

    Files.writeString(files.certFile(), "half a fi");
    agent.reload();
    assertTalk(peer, agent);
  }

  private static CertificateLedger revoking(ClusterSettings.Tls files) throws IOException {
    var key = Certificates.facts(Certificates.decode(Files.readString(files.certFile()))).key();
    return CertificateLedger.revoking(
        Set.of(new Revocation(false, "old", Set.of(key), Set.of(), 0, Set.of())));
  }

  @Test
  void aRevocationEndsOpenConnectionsAndOutlastsARestart() throws Exception {
    var files = root.member("db1");
    var former = root.member("db2");
    var member = agent(files);
    var removed = agent(former);
    var links = List.of(Handshake.completed(member, removed), Handshake.completed(removed, member));
    for (var link : links) {
      assertThat(link.send()).isOne();
    }

    member.store().merge(revoking(former));

    links.forEach(it -> assertThatThrownBy(it::send).hasMessageContaining("revoked"));
    for (var link : links) {
      assertThat(link.send()).isZero();
    }
    // These resume their sessions, without a certificate check.
    assertThatThrownBy(() -> Handshake.completed(member, removed).send())
        .hasMessageContaining("revoked");
    assertThatThrownBy(() -> Handshake.completed(removed, member).send())
        .hasMessageContaining("revoked");
    assertTalk(member, agent(root.member("db3")));

    member.store().save();
    assertThat(member.store().problem().orElseThrow()).contains("could not write");
    Files.createDirectory(folder.resolve("state"));
    member.store().save();
    assertThat(member.store().problem()).isEmpty();
    assertThat(Handshake.failure(removed, agent(files)).orElseThrow()).contains("revoked");
  }

  @Test
  void aRevokedCertificateDoesNotReplaceAValidOne() throws Exception {
    var member = agent(root.member("db1"));
    var before = member.credentials();
    member.store().merge(revoking(root.member("db1")));

    member.reload();

    assertThat(member.credentials()).isEqualTo(before);
  }

  @Test
  void anOperatorIsNotAMember() throws Exception {
    var files = root.member("alice", 1, "extendedKeyUsage=clientAuth");
    root.openssl(
        "req -new -config request.cnf -key alice.key -subj /OU=operator/CN=alice -out alice.csr"
            .split(" "));
    root.openssl(
        "x509 -req -in alice.csr -extfile alice.ext -CA root.crt -CAkey root.key -out alice.crt"
            .split(" "));

    assertThat(Handshake.failure(agent(files), agent(root.member("db1"))).orElseThrow())
        .contains("operator's certificate");
  }

  @Test
  void aDamagedLedgerIsReportedAndDoesNotPreventAStart() throws Exception {
    var files = root.member("db1");
    var ledger = Files.createDirectory(folder.resolve("state")).resolve("certificates.json");
    for (var text : List.of("", "null", "{}", "{\"held\":[null],\"revocations\":[]}")) {
      Files.writeString(ledger, text);

      assertThat(agent(files).store().problem().orElseThrow()).contains("could not read");
    }
  }

  /** The first version requires a name that both certificates share. */
  @Test
  void anAgentOfTheFirstVersionIsUnderstood() throws Exception {
    var rsa = root.withRsaKeys();
    var old = rsa.member("db1", 9, "subjectAltName=DNS:main");
    var section =
        ConfigFactory.parseMap(
            Map.of(
                "key-file", old.keyFile().toString(),
                "cert-file", old.certFile().toString(),
                "ca-cert-file", old.caFile().toString()));
    var engine =
        section.withFallback(
            ConfigFactory.load().getConfig("pekko.remote.artery.ssl.rotating-keys-engine"));

    assertTalk(
        new RotatingKeysSSLEngineProvider(engine, NoMarkerLogging$.MODULE$),
        agent(rsa.member("db2", 9, "subjectAltName=DNS:main")));
  }

  @Test
  void aCertificateMustMatchOneOfTheConfiguredNames() throws Exception {
    var files = root.member("db1.example.com");
    var choosy =
        agent(
            new ClusterSettings.Tls(
                files.certFile(), files.keyFile(), files.caFile(), List.of("*.Example.com", "x")));

    assertTalk(choosy, agent(root.member("db2.example.com")));
    assertThat(Handshake.failure(choosy, agent(root.member("www.example.org"))))
        .hasValueSatisfying(it -> assertThat(it).contains("names", "www.example.org"));
  }

  @Test
  void anIpv6AddressInTheNamesMatchesHoweverItIsSpelled() throws Exception {
    var files = root.member("db1", 1, "subjectAltName=IP:fd00::1");
    var choosy =
        agent(
            new ClusterSettings.Tls(
                files.certFile(), files.keyFile(), files.caFile(), List.of("FD00::1")));

    assertTalk(choosy, agent(files));
    assertThat(Handshake.failure(choosy, agent(root.member("db2", 1, "subjectAltName=IP:fd00::2"))))
        .isPresent();
  }

  @Test
  void aCertificateThatOtherMembersWouldRejectCausesAWarning() throws Exception {
    assertThat(warning(root.member("db1"))).isEmpty();
    assertThat(warning(root.member("db1", -1, ""))).contains("the certificate expired at ");
    assertThat(warning(root.member("db1", 1, "extendedKeyUsage=serverAuth")))
        .contains("both serverAuth and clientAuth");
    var other = Authority.root(folder, "other").certificate();
    var files = root.member("db1");
    assertThat(warning(with(files, files.certFile(), other)))
        .contains("not signed by a CA in cafile");
  }

  private static String warning(ClusterSettings.Tls files) {
    return Credentials.read(files) instanceof Credentials.Usable(var credentials)
        ? credentials.warning().orElse("")
        : "unusable";
  }

  @Test
  void filesThatCannotBeUsedSayWhatToDo() throws Exception {
    var one = root.member("db1");
    var other = root.member("db2");
    assertThat(problem(one.certFile(), other.keyFile())).contains("does not match the certificate");
    assertThat(problem(one.certFile(), one.certFile())).contains("no private key", "openssl pkey");
    assertThat(problem(one.keyFile(), one.keyFile())).contains("BEGIN CERTIFICATE");
    root.openssl("pkey", "-in", "db1.key", "-out", "secret.key", "-aes128", "-passout", "pass:x");
    assertThat(problem(one.certFile(), folder.resolve("secret.key"))).contains("passphrase");
    assertThat(problem(folder.resolve("none"), one.keyFile())).contains("Could not read the file");
  }

  private String problem(Path certificate, Path key) {
    var files = new ClusterSettings.Tls(certificate, key, root.certificate(), List.of());
    return Credentials.read(files) instanceof Credentials.Unusable(var problems)
        ? problems.toString()
        : "usable";
  }

  private static ClusterSettings.Tls with(ClusterSettings.Tls files, Path certFile, Path caFile) {
    return new ClusterSettings.Tls(certFile, files.keyFile(), caFile, files.names());
  }

  private Path join(Path first, Path second) throws IOException {
    return Files.writeString(
        folder.resolve("both.pem"), Files.readString(first) + "and\n" + Files.readString(second));
  }
}
