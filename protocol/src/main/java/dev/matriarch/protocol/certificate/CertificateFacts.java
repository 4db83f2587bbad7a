package dev.matriarch.protocol.certificate;

/**
 * What the rules know of a certificate. Times are seconds since the epoch.
 *
 * @param operator whether it is an operator's, and not a member's
 * @param key the fingerprint of the public key, which a renewal in place keeps
 */
public record CertificateFacts(
    boolean operator, String commonName, String key, long issued, long expires) {}
