package dev.matriarch.protocol.certificate;

import dev.matriarch.protocol.model.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the agents store and exchange about certificates; none of it is secret. Merging never drops
 * a revocation, so it needs no leader. The component names are part of the stored and wire formats.
 *
 * @param held newest first: one for each key of a member, and none that is revoked
 */
public record CertificateLedger(List<HeldCertificate> held, Set<Revocation> revocations) {
  /** Keeps the ledger within one message if keys change daily. Older keys are revoked by name. */
  private static final int KEYS_PER_MEMBER = 5;

  private static final Comparator<HeldCertificate> NEWEST_FIRST =
      Comparator.<HeldCertificate>comparingLong(it -> it.facts().issued())
          .thenComparing(HeldCertificate::renewal)
          .thenComparing(HeldCertificate::encoded)
          .thenComparing(HeldCertificate::member)
          .reversed();

  public static final CertificateLedger EMPTY = new CertificateLedger(List.of(), Set.of());

  public CertificateLedger {
    revocations = Set.copyOf(revocations);
    var keys = new HashMap<NodeId, Set<String>>();
    var kept = new ArrayList<HeldCertificate>();
    for (var certificate : held.stream().sorted(NEWEST_FIRST).toList()) {
      var own = keys.computeIfAbsent(certificate.member(), _ -> new HashSet<>());
      if (revocations.stream().noneMatch(it -> it.covers(certificate.facts()))
          && own.size() < KEYS_PER_MEMBER
          && own.add(certificate.facts().key())) {
        kept.add(certificate);
      }
    }
    held = List.copyOf(kept);
  }

  public static CertificateLedger holding(List<HeldCertificate> certificates) {
    return new CertificateLedger(certificates, Set.of());
  }

  public static CertificateLedger revoking(Set<Revocation> revocations) {
    return new CertificateLedger(List.of(), revocations);
  }

  public CertificateLedger merge(CertificateLedger other) {
    var all = new HashSet<>(revocations);
    all.addAll(other.revocations);
    return new CertificateLedger(Stream.concat(held.stream(), other.held.stream()).toList(), all);
  }

  public boolean includes(CertificateLedger other) {
    return merge(other).equals(this);
  }

  public boolean revokes(CertificateFacts certificate) {
    return revocations.stream().anyMatch(it -> it.covers(certificate));
  }

  /**
   * The members with a certificate that is neither revoked nor expired.
   *
   * @param now in seconds since the epoch
   */
  public Set<NodeId> holders(long now) {
    return held.stream()
        .filter(it -> it.facts().expires() > now)
        .map(HeldCertificate::member)
        .collect(Collectors.toSet());
  }

  /** Newest first. */
  public List<HeldCertificate> heldBy(NodeId member) {
    return held.stream().filter(it -> it.member().equals(member)).toList();
  }

  /**
   * The certificate to use instead of the installed one. A file that is newer, or has another key,
   * wins.
   */
  public Optional<HeldCertificate> renewalOf(CertificateFacts installed, long now) {
    return held.stream()
        .filter(it -> it.renewal() && it.facts().key().equals(installed.key()))
        .filter(it -> it.facts().issued() >= installed.issued() && it.facts().expires() > now)
        .findFirst();
  }
}
