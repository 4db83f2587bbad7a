package dev.matriarch.http.control;

/** The fields of {@code POST /certificates}. */
public enum CertificateField implements BodyField {
  ACTION,
  MEMBER,
  OPERATOR,
  CERTIFICATES
}
