package dev.matriarch.app.setup.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.config.settings.ClusterSettings;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the CA's directory issues; addresses are those for documentation. */
class IssuedCertificatesTest {
  private static final List<String> VIRTUAL = List.of("192.0.2.100", "2001:db8::100");
  private static final Member FIRST = new Member("a", "192.0.2.1", false);

  private final ClusterDirectory directory;

  IssuedCertificatesTest(@TempDir Path path) {
    directory = new ClusterDirectory(path);
    directory.newCa();
    var ca = path.resolve(MemberFolder.CA);
    var folder = new JoiningFolder(path, FIRST);
    folder.addCertificate(new ClusterSettings.Tls(ca, ca, ca, List.of()), VIRTUAL);
    folder.addConfiguration("restapi: {connect_address: '192.0.2.1:8010'}");
    folder.write();
  }

  @Test
  void newAndRenewedCertificatesKeepTheVirtualIps() throws CertificateParsingException {
    var second = directory.add("b=db2.example.com", 9);

    assertThat(directory.renew(List.of(), 9)).containsExactly(FIRST, second);
    for (var member : directory.members()) {
      var certificate = directory.folder(member).certificate();
      assertThat(Certificates.missing(certificate, VIRTUAL)).isEmpty();
      assertThat(certificate.getSubjectAlternativeNames())
          .contains(List.of(7, "192.0.2.100"), List.of(2, "192.0.2.100"));
    }
    assertThat(Certificates.hosts(directory.folder(second).certificate()))
        .doesNotContain(FIRST.host());
  }

  @Test
  void aRenewalInPlaceCertifiesTheExistingKey() {
    var before = directory.folder(FIRST).certificate();

    var after = Openssl.renewal(FIRST, before.getPublicKey(), List.of(), 2000, directory.ca(2000));

    assertThat(after.getPublicKey()).isEqualTo(before.getPublicKey());
    assertThat(after.getNotAfter()).isAfter(before.getNotAfter());
    assertThat(Certificates.isSignedBy(after, directory.authorities())).isTrue();
    assertThat(Certificates.operator(after)).isEmpty();
  }

  @Test
  void anOperatorGetsACertificateAndAConfiguration() {
    var folder = directory.addOperator("alice@example.com", 9);

    assertThat(directory.operators())
        .map(Certificates::operator)
        .containsExactly(Optional.of("alice@example.com"));
    assertThat(folder.configuration())
        .content()
        .contains("192.0.2.1:8010", "keyfile: operator.key");
    assertThat(directory.members()).containsExactly(FIRST);
    assertThatThrownBy(() -> directory.addOperator("alice@example.com", 9))
        .hasMessageContaining("already exists");
    for (var name : List.of("", "../a", "a\nOU = b", "$HOME", "a".repeat(65))) {
      assertThatThrownBy(() -> directory.addOperator(name, 9))
          .hasMessageContaining("not a valid operator name");
    }
  }
}
