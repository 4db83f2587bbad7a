package dev.matriarch.app.doctor;

import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.protocol.settings.Security;
import java.util.Locale;

/** What a finding is about. Scripts rely on the names. */
public enum Check {
  CONFIGURATION,
  PORTS,
  LOGINS,
  VERSIONS,
  CERTIFICATES,
  DIRECTORIES,
  SERVICES,
  PRIORITY,
  WATCHDOG,
  VIRTUAL_IP,
  ARCHIVE,
  PGBOUNCER,
  SECURITY,
  VERIFICATION,
  RESTART,
  AGENT,
  CLUSTER,
  TAKEOVER;

  public Finding ok(String text) {
    return found(Status.OK, text, "");
  }

  public Finding note(String text, String hint) {
    return found(Status.NOTE, text, hint);
  }

  public Finding unknown(String text, String hint) {
    return found(Status.UNKNOWN, text, hint);
  }

  public Finding warning(String text, String hint) {
    return found(Status.WARNING, text, hint);
  }

  public Finding error(String text, String hint) {
    return found(Status.ERROR, text, hint);
  }

  /**
   * A difference from a cluster of {@code init --secure}. It is a note, which passes {@code doctor
   * --strict}, until the operator turns on a key of the {@code security} section.
   */
  public Finding difference(Security security, String text, String hint) {
    return found(security.equals(Security.OFF) ? Status.NOTE : Status.WARNING, text, hint);
  }

  public Finding found(Status status, String text, String hint) {
    return new Finding("", text(), status, text, hint);
  }

  String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
