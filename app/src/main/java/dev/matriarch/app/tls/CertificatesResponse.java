package dev.matriarch.app.tls;

import dev.matriarch.protocol.certificate.CertificateFacts;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.model.NodeId;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;

/**
 * The response of {@code POST /certificates}.
 *
 * @param current each member's certificate; for an unreachable one the last that is known
 * @param virtualIps those of the responding member
 * @param pending the members that have not confirmed the change
 * @param warnings what a revocation may have left valid
 * @param operators those who have logged in on the responding member
 */
public record CertificatesResponse(
    List<HeldCertificate> current,
    Set<Revocation> revocations,
    List<String> virtualIps,
    List<NodeId> pending,
    List<String> warnings,
    List<CertificateFacts> operators) {
  public boolean revokes(X509Certificate certificate) {
    return revokes(Certificates.facts(certificate));
  }

  public boolean revokes(CertificateFacts certificate) {
    return CertificateLedger.revoking(revocations).revokes(certificate);
  }
}
