package dev.matriarch.protocol.certificate;

import dev.matriarch.protocol.model.NodeId;

/**
 * A certificate that a member has used or was given.
 *
 * @param renewal whether the member is to use it instead of an older one for the same key
 * @param encoded DER in Base64
 */
public record HeldCertificate(
    NodeId member, CertificateFacts facts, boolean renewal, String encoded) {}
