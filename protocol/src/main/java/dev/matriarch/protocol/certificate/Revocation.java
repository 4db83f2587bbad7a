package dev.matriarch.protocol.certificate;

import java.util.Set;

/**
 * Revokes the certificates of one member or operator: known ones by their keys, and those that no
 * agent has recorded by their common name and age.
 *
 * @param issuedBefore in seconds since the epoch. A later certificate for a new key is valid, so
 *     the name can be used again
 * @param spared keys that members still need
 */
public record Revocation(
    boolean operator,
    String name,
    Set<String> keys,
    Set<String> commonNames,
    long issuedBefore,
    Set<String> spared) {
  public Revocation {
    keys = Set.copyOf(keys);
    commonNames = Set.copyOf(commonNames);
    spared = Set.copyOf(spared);
  }

  public static Revocation ofOperator(String name, Set<String> keys, long now) {
    return new Revocation(true, name, keys, Set.of(name), now, Set.of());
  }

  public boolean covers(CertificateFacts certificate) {
    return certificate.operator() == operator
        && !spared.contains(certificate.key())
        && (keys.contains(certificate.key())
            || (commonNames.contains(certificate.commonName())
                && certificate.issued() < issuedBefore));
  }
}
